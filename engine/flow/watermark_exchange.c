#include "flow/watermark_exchange.h"

#include "base/memory.h"

/* The shard table has these rows... */
enum {
    ROW_DRAIN, /* token * LEVELS + level: it has sent its last record to stages below the level */
    ROW_WAITS, /* 1: it may have windows or timers */
    ROW_EVENTS
};

/* ...and then each of these for each event time. */
enum {
    EVENT_SEEN, /* watermark_of_shard */
    EVENT_LARGEST,
    EVENT_WATERMARK, /* its instance's. From here on, rows may move with the clock */
    EVENT_WATERMARKS /* one for each stage */
};

#define LEVELS 256
_Static_assert(LIMIT_STAGES_MAX + 1 < LEVELS, "the last level follows the last stage");

static uint32_t row_of(const struct promises *p, uint32_t kind, uint32_t event)
{
    return ROW_EVENTS + kind * p->graph->event_count + event;
}

static uint32_t row_count(const struct promises *p)
{
    return row_of(p, EVENT_WATERMARKS + p->graph->stage_count, 0);
}

static int64_t smaller(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

/* --- opening --- */

static void name_rows(struct promises *p, char *const *stages, char *const *events)
{
    p->names = memory_zero(row_count(p), sizeof *p->names);
    p->names[ROW_DRAIN] = ROW_DRAIN;
    p->names[ROW_WAITS] = ROW_WAITS;
    for (uint32_t kind = 0; kind < EVENT_WATERMARKS + p->graph->stage_count; kind++) {
        const char *stage = kind < EVENT_WATERMARKS ? NULL : stages[kind - EVENT_WATERMARKS];
        uint64_t seed = stage == NULL ? kind : hash_bytes(stage, strlen(stage));
        for (uint32_t i = 0; i < p->graph->event_count; i++) {
            p->names[row_of(p, kind, i)] = hash_bytes_seeded(events[i], strlen(events[i]), seed);
        }
    }
}

static void pair_init(struct shard_table_pair *pair, const struct promises *p)
{
    shard_table_init(&pair->now, p->names, row_count(p));
    shard_table_init(&pair->next, p->names, row_count(p));
}

static void pair_deinit(struct shard_table_pair *pair)
{
    shard_table_deinit(&pair->now);
    shard_table_deinit(&pair->next);
}

void watermark_exchange_init(struct promises *p, const struct graph *g, uint32_t shards,
                             char *const *stages, char *const *events)
{
    *p = (struct promises){.graph = g, .shards = shards};
    name_rows(p, stages, events);
    pair_init(&p->told, p);
    FOR_EACH_SHARD (shard, shards) {
        pair_init(&p->heard[shard], p);
    }
}

void watermark_exchange_deinit(struct promises *p)
{
    FOR_EACH_SHARD (shard, p->shards) {
        pair_deinit(&p->heard[shard]);
    }
    pair_deinit(&p->told);
    memory_free(p->names);
}

/* --- moving --- */

void watermark_exchange_save(const struct promises *p, uint32_t shard, struct buffer *into)
{
    OWNED_BUFFER told = {.max = SIZE_MAX};
    shard_table_encode(&p->told.next, 1u << shard, &told);
    (void)!bytes_add_string(into, told.data, told.size);
    shard_table_encode(&p->heard[shard].next, SHARDS_ALL, into);
}

static bool pair_load(struct shard_table_pair *pair, struct slice bytes)
{
    return shard_table_apply(&pair->now, bytes) && shard_table_apply(&pair->next, bytes);
}

bool watermark_exchange_load(struct promises *p, uint32_t shard, struct slice saved)
{
    struct reader r;
    reader_init(&r, saved.data, saved.size);
    struct slice told = reader_string(&r);
    struct slice heard = reader_bytes(&r, reader_left(&r));
    return !r.failed && pair_load(&p->told, told) && pair_load(&p->heard[shard], heard);
}

void watermark_exchange_resume(const struct promises *p, uint32_t event, struct watermark *w)
{
    w->now_ms = shard_table_least(&p->told.now, row_of(p, EVENT_WATERMARK, event), p->shards);
    w->largest_ms = shard_table_most(&p->told.now, row_of(p, EVENT_LARGEST, event), p->shards);
    watermark_abandon(w);
}

/* --- draining --- */

/* The least level of some shards in the present drain. */
static uint32_t level_of(const struct promises *p, const struct shard_table *b, uint32_t shards)
{
    int64_t least = LEVELS;
    FOR_EACH_SHARD (shard, shards) {
        int64_t told = b->rows[ROW_DRAIN][shard];
        least = smaller(least, told / LEVELS == (int64_t)p->drain ? told % LEVELS : 0);
    }
    return (uint32_t)least;
}

/* A shard that has all records for some stages runs them for the last time in this epoch. */
static void drain_further(struct promises *p)
{
    FOR_EACH_SHARD (shard, p->shards) {
        uint32_t complete = level_of(p, &p->heard[shard].next, SHARDS_ALL);
        int64_t level = smaller(complete, p->graph->stage_count) + 1;
        p->told.next.rows[ROW_DRAIN][shard] = (int64_t)p->drain * LEVELS + level;
    }
}

/* An instance that has left the drain earlier than this one may move the watermark again. */
static bool is_through(const struct promises *p, uint32_t shard, uint32_t stage)
{
    const struct shard_table_pair *heard = &p->heard[shard];
    return level_of(p, &p->told.now, 1u << shard) > stage + 1 &&
           !shard_table_rows_differ(&heard->now, &heard->next, ROW_EVENTS, row_count(p));
}

uint32_t watermark_exchange_running(const struct promises *p, uint32_t stage)
{
    if (p->graph->stages[stage].spread != SPREAD_KEYS) {
        return SHARDS_ALL; /* they only divide the instance's own work */
    }
    uint32_t running = 0;
    FOR_EACH_SHARD (shard, p->shards) {
        running |= (uint32_t)!is_through(p, shard, stage) << shard;
    }
    return running;
}

bool watermark_exchange_are_drained(const struct promises *p)
{
    return level_of(p, &p->told.now, p->shards) > p->graph->stage_count;
}

/* --- event time --- */

int64_t watermark_exchange_made(const struct promises *p, uint32_t stage, uint32_t event)
{
    return shard_table_least(&p->told.now, row_of(p, EVENT_WATERMARKS + stage, event), p->shards);
}

int64_t watermark_exchange_heard(const struct promises *p, uint32_t shard, uint32_t stage,
                                 uint32_t event, bool next)
{
    if (!shards_have(p->shards, shard)) {
        return WATERMARK_NONE;
    }
    const struct shard_table *b = next ? &p->heard[shard].next : &p->heard[shard].now;
    return shard_table_least(b, row_of(p, EVENT_WATERMARKS + stage, event), SHARDS_ALL);
}

/* All shards hear the same, sooner or later. */
static const struct shard_table *any_heard(const struct promises *p)
{
    return p->shards == 0 ? &p->told.now : &p->heard[shards_next(p->shards, 0)].next;
}

void watermark_exchange_inform(const struct promises *p, uint32_t event, struct watermark *w)
{
    const struct shard_table *b = any_heard(p);
    FOR_EACH_SHARD (shard, SHARDS_ALL & ~p->shards) {
        watermark_hear(w, shard, b->rows[row_of(p, EVENT_SEEN, event)][shard],
                       b->rows[row_of(p, EVENT_LARGEST, event)][shard]);
    }
}

static void report(struct promises *p, uint32_t event, const struct watermark *w)
{
    struct shard_table *b = &p->told.next;
    FOR_EACH_SHARD (shard, p->shards) {
        b->rows[row_of(p, EVENT_SEEN, event)][shard] = watermark_of_shard(w, shard);
    }
    shard_table_set(b, row_of(p, EVENT_LARGEST, event), p->shards, w->next_largest_ms);
    shard_table_set(b, row_of(p, EVENT_WATERMARK, event), p->shards, w->next_ms);
}

/* Promise a stage how far its input has come here. @return how far its results have */
static int64_t pass_stage(struct promises *p, uint32_t operator_id, uint32_t event, int64_t ms)
{
    uint32_t stage = graph_stage_of(p->graph, operator_id);
    shard_table_raise(&p->told.next, row_of(p, EVENT_WATERMARKS + stage, event), p->shards, ms);
    FOR_EACH_SHARD (shard, stage_is_exchanged(&p->graph->stages[stage]) ? p->shards : 0) {
        ms = smaller(ms, watermark_exchange_heard(p, shard, stage, event, true));
    }
    return ms;
}

/* Follow a watermark through the operators. Each one comes after its inputs. */
static void promise(struct promises *p, uint32_t event, int64_t watermark_ms)
{
    OWNED int64_t *reached = memory_zero(p->graph->operator_count + 1, sizeof *reached);
    for (uint32_t id = 1; id <= p->graph->operator_count; id++) {
        const struct graph_operator *o = &p->graph->operators[id];
        int64_t ms = watermark_ms;
        for (uint32_t i = 0; i < o->input_count; i++) {
            ms = smaller(ms, reached[o->inputs[i]]);
        }
        reached[id] = o->role == ROLE_STAGE ? pass_stage(p, id, event, ms) : ms;
    }
}

/* An idle watermark moves with the clock. That is worth a transaction only while a shard waits. */
static bool is_worth_telling(const struct promises *p, bool waits)
{
    return waits || shard_table_most(any_heard(p), ROW_WAITS, SHARDS_ALL & ~p->shards) == 1 ||
           shard_table_rows_differ(&p->told.now, &p->told.next, 0, row_of(p, EVENT_WATERMARK, 0));
}

/* Event time stands still in a drain, since a stage that is through closes no windows. */
void watermark_exchange_make(struct promises *p, const struct watermark *marks, bool waits)
{
    shard_table_copy(&p->told.next, &p->told.now);
    if (p->drain != 0) {
        drain_further(p);
        return;
    }
    shard_table_set(&p->told.next, ROW_DRAIN, p->shards, SHARD_TABLE_BLANK);
    shard_table_set(&p->told.next, ROW_WAITS, p->shards, waits ? 1 : SHARD_TABLE_BLANK);
    for (uint32_t i = 0; i < p->graph->event_count; i++) {
        report(p, i, &marks[i]);
        promise(p, i, marks[i].next_ms);
    }
    if (!is_worth_telling(p, waits)) {
        shard_table_copy(&p->told.next, &p->told.now);
    }
}

bool watermark_exchange_have_news(const struct promises *p)
{
    return shard_table_rows_differ(&p->told.now, &p->told.next, 0, row_count(p));
}

void watermark_exchange_committed(struct promises *p)
{
    shard_table_copy(&p->told.now, &p->told.next);
    FOR_EACH_SHARD (shard, p->shards) {
        shard_table_copy(&p->heard[shard].now, &p->heard[shard].next);
    }
}
