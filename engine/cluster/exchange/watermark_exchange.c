#include "cluster/exchange/watermark_exchange.h"

#include "base/memory.h"
#include "base/min_max.h"

/* The shard table has these rows... */
enum {
    ROW_DRAIN, /* token * LEVELS + level: all records for stages below `level` are sent */
    ROW_WAITS, /* 1: the shard may have open windows or timers */
    ROW_EVENTS
};

/* ...and then each of these for each event time. */
enum {
    EVENT_SEEN,      /* watermark_of_shard */
    EVENT_LARGEST,   /* of the times that the shard's instance believes */
    EVENT_WATERMARK, /* of the shard's instance. From here on, rows may step with the clock */
    EVENT_EARNED,    /* of the shard's instance, by records alone */
    EVENT_WATERMARKS /* the output watermarks, one for each stage; then the same by records alone */
};

#define LEVELS 256
_Static_assert(LIMIT_STAGES_MAX + 1 < LEVELS, "the last level follows the last stage");

static uint32_t row_of(const struct watermark_exchange *x, uint32_t kind, uint32_t event)
{
    return ROW_EVENTS + kind * x->graph->event_count + event;
}

static uint32_t row_count(const struct watermark_exchange *x)
{
    return row_of(x, EVENT_WATERMARKS + 2 * x->graph->stage_count, 0);
}

/* --- opening --- */

static void name_rows(struct watermark_exchange *x, char *const *stages, char *const *events)
{
    x->names = memory_zero(row_count(x), sizeof *x->names);
    x->names[ROW_DRAIN] = ROW_DRAIN;
    x->names[ROW_WAITS] = ROW_WAITS;
    for (uint32_t kind = 0; kind < EVENT_WATERMARKS + 2 * x->graph->stage_count; kind++) {
        uint64_t seed = kind;
        if (kind >= EVENT_WATERMARKS) {
            const char *stage = stages[(kind - EVENT_WATERMARKS) % x->graph->stage_count];
            seed = hash_bytes(stage, strlen(stage)) +
                   (kind - EVENT_WATERMARKS) / x->graph->stage_count;
        }
        for (uint32_t i = 0; i < x->graph->event_count; i++) {
            x->names[row_of(x, kind, i)] = hash_bytes_seeded(events[i], strlen(events[i]), seed);
        }
    }
}

static void pair_init(struct shard_table_pair *pair, const struct watermark_exchange *x)
{
    shard_table_init(&pair->now, x->names, row_count(x));
    shard_table_init(&pair->next, x->names, row_count(x));
}

static void pair_deinit(struct shard_table_pair *pair)
{
    shard_table_deinit(&pair->now);
    shard_table_deinit(&pair->next);
}

void watermark_exchange_init(struct watermark_exchange *x, const struct graph *g, uint32_t shards,
                             char *const *stages, char *const *events)
{
    *x = (struct watermark_exchange){.graph = g, .shards = shards};
    name_rows(x, stages, events);
    pair_init(&x->sent, x);
    FOR_EACH_SHARD (shard, shards) {
        pair_init(&x->received[shard], x);
    }
}

void watermark_exchange_deinit(struct watermark_exchange *x)
{
    FOR_EACH_SHARD (shard, x->shards) {
        pair_deinit(&x->received[shard]);
    }
    pair_deinit(&x->sent);
    memory_free(x->names);
}

/* --- saving and loading a shard --- */

void watermark_exchange_save(const struct watermark_exchange *x, uint32_t shard,
                             struct buffer *into)
{
    OWNED_BUFFER sent = {.max = SIZE_MAX};
    shard_table_encode(&x->sent.next, 1u << shard, &sent);
    (void)!bytes_add_string(into, sent.data, sent.size);
    shard_table_encode(&x->received[shard].next, SHARDS_ALL, into);
}

static bool pair_load(struct shard_table_pair *pair, struct slice bytes)
{
    return shard_table_apply(&pair->now, bytes) && shard_table_apply(&pair->next, bytes);
}

bool watermark_exchange_load(struct watermark_exchange *x, uint32_t shard, struct slice saved)
{
    struct reader r = reader_of(saved);
    struct slice sent = reader_string(&r);
    struct slice received = reader_bytes(&r, reader_left(&r));
    return !r.failed && pair_load(&x->sent, sent) && pair_load(&x->received[shard], received);
}

void watermark_exchange_resume(const struct watermark_exchange *x, uint32_t event,
                               struct watermark *w)
{
    w->now_ms = shard_table_least(&x->sent.now, row_of(x, EVENT_WATERMARK, event), x->shards);
    w->earned_ms = shard_table_least(&x->sent.now, row_of(x, EVENT_EARNED, event), x->shards);
    w->earned_ms = w->earned_ms == SHARD_TABLE_BLANK ? w->now_ms : w->earned_ms;
    w->largest_ms = shard_table_most(&x->sent.now, row_of(x, EVENT_LARGEST, event), x->shards);
    w->basis.believed = (struct watermark_record){w->largest_ms, .offset = WATERMARK_NO_OFFSET};
    watermark_abandon(w);
}

/* --- draining --- */

/* The least level of some shards in the current drain. */
static uint32_t level_of(const struct watermark_exchange *x, const struct shard_table *t,
                         uint32_t shards)
{
    int64_t least = LEVELS;
    FOR_EACH_SHARD (shard, shards) {
        int64_t sent = t->rows[ROW_DRAIN][shard];
        least = min_i64(least, sent / LEVELS == (int64_t)x->drain ? sent % LEVELS : 0);
    }
    return (uint32_t)least;
}

/* A shard that has all records for some stages runs them for the last time in this epoch. */
static uint32_t next_level(const struct watermark_exchange *x, uint32_t shard)
{
    uint32_t complete = level_of(x, &x->received[shard].next, SHARDS_ALL);
    return (complete < x->graph->stage_count ? complete : x->graph->stage_count) + 1;
}

static void drain_further(struct watermark_exchange *x)
{
    FOR_EACH_SHARD (shard, x->shards) {
        x->sent.next.rows[ROW_DRAIN][shard] = (int64_t)x->drain * LEVELS + next_level(x, shard);
    }
}

static bool has_moved(const struct watermark_exchange *x, uint32_t shard, uint32_t stage)
{
    const struct shard_table_pair *received = &x->received[shard];
    uint32_t first = row_of(x, EVENT_WATERMARKS + stage, 0);
    return shard_table_rows_differ(&received->now, &received->next, first,
                                   first + x->graph->event_count);
}

/* An instance that has left the drain earlier than this instance may move the watermark again. */
static bool has_finished(const struct watermark_exchange *x, uint32_t shard, uint32_t stage)
{
    return level_of(x, &x->sent.now, 1u << shard) > stage + 1 && !has_moved(x, shard, stage) &&
           !has_moved(x, shard, watermark_exchange_earned(x, stage));
}

uint32_t watermark_exchange_running(const struct watermark_exchange *x, uint32_t stage)
{
    if (x->graph->stages[stage].spread != SPREAD_KEYS) {
        return SHARDS_ALL; /* here shards only divide the instance's own work */
    }
    uint32_t running = 0;
    FOR_EACH_SHARD (shard, x->shards) {
        running |= (uint32_t)!has_finished(x, shard, stage) << shard;
    }
    return running;
}

uint32_t watermark_exchange_drain_level(const struct watermark_exchange *x)
{
    return level_of(x, &x->sent.now, x->shards);
}

bool watermark_exchange_can_drain_further(const struct watermark_exchange *x)
{
    uint32_t level = watermark_exchange_drain_level(x);
    bool can = x->drain != 0 && x->shards != 0;
    FOR_EACH_SHARD (shard, x->shards) {
        can = can && next_level(x, shard) > level;
    }
    return can;
}

bool watermark_exchange_is_drained(const struct watermark_exchange *x)
{
    return watermark_exchange_drain_level(x) > x->graph->stage_count;
}

uint32_t watermark_exchange_drained_shards(const struct watermark_exchange *x)
{
    uint32_t drained = 0;
    FOR_EACH_SHARD (shard, x->shards) {
        drained |= (uint32_t)(level_of(x, &x->sent.now, 1u << shard) > x->graph->stage_count)
                   << shard;
    }
    return drained;
}

/* --- event time --- */

int64_t watermark_exchange_sent(const struct watermark_exchange *x, uint32_t stage, uint32_t event)
{
    return shard_table_least(&x->sent.now, row_of(x, EVENT_WATERMARKS + stage, event), x->shards);
}

int64_t watermark_exchange_received(const struct watermark_exchange *x, uint32_t shard,
                                    uint32_t stage, uint32_t event, bool next)
{
    if (!shards_have(x->shards, shard)) {
        return WATERMARK_NONE;
    }
    const struct shard_table *t = next ? &x->received[shard].next : &x->received[shard].now;
    return shard_table_least(t, row_of(x, EVENT_WATERMARKS + stage, event), SHARDS_ALL);
}

/* All shards receive the same tables eventually, so any shard's table will do. */
static const struct shard_table *any_received(const struct watermark_exchange *x)
{
    return x->shards == 0 ? &x->sent.now : &x->received[shards_next(x->shards, 0)].next;
}

void watermark_exchange_add_reports(const struct watermark_exchange *x, uint32_t event,
                                    struct watermark *w)
{
    const struct shard_table *t = any_received(x);
    FOR_EACH_SHARD (shard, SHARDS_ALL & ~x->shards) {
        watermark_hear(w, shard, t->rows[row_of(x, EVENT_SEEN, event)][shard],
                       t->rows[row_of(x, EVENT_LARGEST, event)][shard]);
    }
}

int64_t watermark_exchange_furthest(const struct watermark_exchange *x, uint32_t event)
{
    return shard_table_most(any_received(x), row_of(x, EVENT_WATERMARK, event),
                            SHARDS_ALL & ~x->shards);
}

static void report(struct watermark_exchange *x, uint32_t event, const struct watermark *w)
{
    struct shard_table *t = &x->sent.next;
    FOR_EACH_SHARD (shard, x->shards) {
        t->rows[row_of(x, EVENT_SEEN, event)][shard] = watermark_of_shard(w, shard);
    }
    shard_table_set(t, row_of(x, EVENT_LARGEST, event), x->shards, w->next.believed.time_ms);
    shard_table_set(t, row_of(x, EVENT_WATERMARK, event), x->shards, w->next_ms);
    shard_table_set(t, row_of(x, EVENT_EARNED, event), x->shards, w->next_earned_ms);
}

/* The output watermarks that some shards send for one event time. */
struct passage {
    uint32_t event;
    uint32_t shards;
    bool is_earned;
};

static uint32_t stage_of(const struct watermark_exchange *x, struct passage p, uint32_t stage)
{
    return p.is_earned ? watermark_exchange_earned(x, stage) : stage;
}

/* Set the output watermark for a stage, whose input has reached `ms` in these shards.
 * @return the watermark of the stage's results */
static int64_t pass_stage(struct watermark_exchange *x, uint32_t operator_id, struct passage p,
                          int64_t ms)
{
    uint32_t stage = graph_stage_of(x->graph, operator_id);
    bool is_exchanged = stage_is_exchanged(&x->graph->stages[stage]);
    stage = stage_of(x, p, stage);
    shard_table_raise(&x->sent.next, row_of(x, EVENT_WATERMARKS + stage, p.event), p.shards, ms);
    FOR_EACH_SHARD (shard, is_exchanged ? p.shards : 0) {
        ms = min_i64(ms, watermark_exchange_received(x, shard, stage, p.event, true));
    }
    return ms;
}

/* Follow a watermark through the operators. Each operator comes after its inputs. */
static void propagate(struct watermark_exchange *x, struct passage p, int64_t watermark_ms)
{
    OWNED int64_t *reached = memory_zero(x->graph->operator_count + 1, sizeof *reached);
    for (uint32_t id = 1; id <= x->graph->operator_count; id++) {
        const struct graph_operator *o = &x->graph->operators[id];
        int64_t ms = watermark_ms;
        for (uint32_t i = 0; i < o->input_count; i++) {
            ms = min_i64(ms, reached[o->inputs[i]]);
        }
        reached[id] = o->role == ROLE_STAGE ? pass_stage(x, id, p, ms) : ms;
    }
}

static bool takes_corrections(const struct graph *g)
{
    for (uint32_t i = 0; i < g->stage_count; i++) {
        if (g->stages[i].correct_ms > 0) {
            return true;
        }
    }
    return false;
}

/* An idle watermark steps with the clock. That is worth a transaction only while a shard waits. */
static bool is_worth_sending(const struct watermark_exchange *x, bool waits)
{
    return waits || shard_table_most(any_received(x), ROW_WAITS, SHARDS_ALL & ~x->shards) == 1 ||
           shard_table_rows_differ(&x->sent.now, &x->sent.next, 0, row_of(x, EVENT_WATERMARK, 0));
}

static void repeat_furthest(struct watermark_exchange *x, struct passage p)
{
    int64_t furthest_ms = WATERMARK_NONE;
    for (uint32_t i = 0; i < x->graph->stage_count; i++) {
        uint32_t row = row_of(x, EVENT_WATERMARKS + stage_of(x, p, i), p.event);
        furthest_ms = max_i64(furthest_ms, shard_table_most(&x->sent.now, row, p.shards));
    }
    propagate(x, p, furthest_ms);
}

/* Let later stages catch up with the first stages. Each shard does so for itself, so that its
 * watermark and its records for a stage become final together. */
static void align_stages(struct watermark_exchange *x)
{
    for (uint32_t i = 0; i < x->graph->event_count; i++) {
        FOR_EACH_SHARD (shard, x->shards) {
            repeat_furthest(x, (struct passage){i, 1u << shard, false});
            repeat_furthest(x, (struct passage){i, 1u << shard, true});
        }
    }
}

/* Event time stands still in a drain, since a stage that has finished closes no windows. */
void watermark_exchange_announce(struct watermark_exchange *x, const struct watermark *marks,
                                 bool waits)
{
    shard_table_copy(&x->sent.next, &x->sent.now);
    if ((x->drain & DRAIN_ALIGNS) != 0) {
        align_stages(x);
    }
    if (x->drain != 0) {
        drain_further(x);
        return;
    }
    shard_table_set(&x->sent.next, ROW_DRAIN, x->shards, SHARD_TABLE_BLANK);
    shard_table_set(&x->sent.next, ROW_WAITS, x->shards, waits ? 1 : SHARD_TABLE_BLANK);
    for (uint32_t i = 0; i < x->graph->event_count; i++) {
        report(x, i, &marks[i]);
        propagate(x, (struct passage){i, x->shards, false}, marks[i].next_ms);
        if (takes_corrections(x->graph)) {
            propagate(x, (struct passage){i, x->shards, true}, marks[i].next_earned_ms);
        }
    }
    if (!is_worth_sending(x, waits)) {
        shard_table_copy(&x->sent.next, &x->sent.now);
    }
}

bool watermark_exchange_has_changes(const struct watermark_exchange *x)
{
    return shard_table_rows_differ(&x->sent.now, &x->sent.next, 0, row_count(x));
}

void watermark_exchange_committed(struct watermark_exchange *x)
{
    shard_table_copy(&x->sent.now, &x->sent.next);
    FOR_EACH_SHARD (shard, x->shards) {
        shard_table_copy(&x->received[shard].now, &x->received[shard].next);
    }
}

/* --- between a single job and a cluster --- */

void watermark_exchange_spread(struct watermark_exchange *x, uint32_t event,
                               const struct watermark *w)
{
    struct shard_table *t = &x->sent.next;
    shard_table_set(t, row_of(x, EVENT_LARGEST, event), SHARDS_ALL, w->basis.believed.time_ms);
    shard_table_set(t, row_of(x, EVENT_WATERMARK, event), SHARDS_ALL, w->now_ms);
    shard_table_set(t, row_of(x, EVENT_EARNED, event), SHARDS_ALL, w->earned_ms);
    for (uint32_t i = 0; i < x->graph->stage_count; i++) {
        int64_t ms = x->graph->stages[i].ignores_clock ? watermark_without_clock(w, w->earned_ms)
                                                       : w->now_ms;
        shard_table_set(t, row_of(x, EVENT_WATERMARKS + i, event), SHARDS_ALL, ms);
        if (takes_corrections(x->graph)) {
            uint32_t row = row_of(x, EVENT_WATERMARKS + watermark_exchange_earned(x, i), event);
            shard_table_set(t, row, SHARDS_ALL, w->earned_ms);
        }
    }
    FOR_EACH_SHARD (shard, SHARDS_ALL) {
        shard_table_copy(&x->received[shard].next, t);
    }
}

bool watermark_exchange_join(const struct watermark_exchange *x, uint32_t event,
                             struct watermark *w)
{
    const struct graph *g = x->graph;
    watermark_exchange_resume(x, event, w);
    if (g->stage_count > 0) {
        uint32_t earned = takes_corrections(g) ? watermark_exchange_earned(x, 0) : 0;
        w->now_ms = watermark_exchange_received(x, 0, 0, event, false);
        w->earned_ms = watermark_exchange_received(x, 0, earned, event, false);
    }
    bool is_aligned = true;
    for (uint32_t i = 0; i < g->stage_count; i++) {
        FOR_EACH_SHARD (shard, SHARDS_ALL) {
            is_aligned =
                is_aligned && watermark_exchange_received(x, shard, i, event, false) == w->now_ms;
        }
        /* the stage has closed that far */
        if (g->stages[i].ignores_clock && w->earned_ms < w->now_ms) {
            w->basis.ended_ms = w->now_ms;
        }
    }
    watermark_abandon(w);
    return is_aligned;
}
