/*
 * Records that the engine makes at a fixed rate: rate_stream. Value n, from 0, is due at
 *
 *     since_ms + (n - first) * 1000 / rows_per_second
 *
 * This is also the record's time. So a record depends only on its number, and can be made again. An
 * epoch takes the values that are due when it begins. After a restart, the first epochs also take
 * the values that were due while the job was down, as Spark's rate source does. A changed rate
 * holds from the first value that was not committed.
 *
 * Due times are on the steady scale, so a jump of the machine's clock makes no burst and no pause.
 * Only the time that a record shows follows the machine's clock.
 *
 * With --once all values are taken, due or not, so there must be an end.
 *
 * One partition, 0, whose offsets are values. The store keeps, in META, "n" u16 source -> u64
 * position, u64 first, i64 since_ms, u64 rows_per_second.
 */
#include <inttypes.h>

#include "base/check.h"
#include "base/limits.h"
#include "base/memory.h"
#include "base/min_max.h"
#include "base/text.h"
#include "pipeline/source/earlier_kind.h"
#include "pipeline/source/reader.h"
#include "pipeline/source/source.h"
#include "pipeline/source/source_report.h"

#define NUMBER_COUNT 4  /* in the store's record */
#define RECORD_BYTES 30 /* approximate size as msgpack, to compute an epoch's share */
#define BLOCK_VALUES ((uint64_t)4 * LIMIT_CHUNK_RECORDS_MAX)

/* When values are due. */
struct rate {
    uint64_t first;   /* the value... */
    int64_t since_ms; /* ...that is due at this time */
    uint64_t rows_per_second;
    int64_t offset_ms; /* from the steady scale to the machine's clock; not stored */
};

struct rate_source {
    struct source base;
    struct rate rate;
    uint64_t rows;        /* the total number of values; UINT64_MAX: no end */
    uint64_t records_max; /* of an epoch; more wait, even if they are due */
    bool takes_all;       /* --once: take all values, due or not */
    bool never_ends;      /* epochs go on after the last value: a test steps from one to the next */
    bool is_idle;         /* nothing is due, but the epoch runs: with an empty block */
    bool has_begun;       /* rate.since_ms is known */

    int64_t now_ms;
    uint64_t position; /* committed epochs have read the values before this */
    uint64_t at;       /* handed out up to here */
    uint64_t plan_end;
    uint64_t due;    /* the values before this were due when the epoch was planned... */
    uint64_t marked; /* ...or at the mark */
    uint64_t sequence;
    uint64_t in_flight;
    bool is_stored; /* the store has the current `position` and rate */
    bool is_rerun;  /* plan_end is where the abandoned run stopped */
};

static struct rate_source *of(struct source *s)
{
    return (struct rate_source *)s;
}

static int64_t due_ms(const struct rate *rate, uint64_t value)
{
    check(rate->rows_per_second > 0);
    uint64_t n = value - rate->first;
    uint64_t seconds = n / rate->rows_per_second;
    uint64_t rest = n % rate->rows_per_second;
    return rate->since_ms + (int64_t)(seconds * 1000 + rest * 1000 / rate->rows_per_second);
}

/* The first value whose time is not before `now_ms`. */
static uint64_t due_end(const struct rate *rate, int64_t now_ms)
{
    if (now_ms <= rate->since_ms) {
        return rate->first;
    }
    uint64_t ms = (uint64_t)(now_ms - rate->since_ms);
    uint64_t rest = ms % 1000 * rate->rows_per_second;
    return rate->first + ms / 1000 * rate->rows_per_second + (rest + 999) / 1000;
}

/* --- the workers' half --- */

struct rate_reader {
    struct source_reader base;
    const struct rate *rate;
    uint64_t at;
    uint64_t end;
    struct buffer values;
};

static void init(struct source_reader *base)
{
    buffer_init(&((struct rate_reader *)base)->values, 2 * BLOCK_VALUES * RECORD_BYTES);
}

static void deinit(struct source_reader *base)
{
    buffer_deinit(&((struct rate_reader *)base)->values);
}

static void begin(struct source_reader *base, const struct source_block *block)
{
    struct rate_reader *r = (struct rate_reader *)base;
    r->rate = block->input;
    r->at = block->start;
    r->end = block->end;
    buffer_clear(&r->values);
}

static void add_record(struct rate_reader *r, uint64_t value)
{
    mill_pack_map(&r->values, 2);
    mill_pack_string(&r->values, "value", 5);
    mill_pack_number(&r->values, (double)value);
    mill_pack_string(&r->values, "time", 4);
    mill_pack_number(&r->values, (double)(due_ms(r->rate, value) + r->rate->offset_ms));
}

static int next(struct source_reader *base, struct source_piece *piece, struct error *e)
{
    (void)e;
    struct rate_reader *r = (struct rate_reader *)base;
    uint32_t count = (uint32_t)(r->end - r->at);
    for (; r->at < r->end; r->at++) {
        add_record(r, r->at);
    }
    *piece = (struct source_piece){.text = {r->values.data, r->values.size}, .value_count = count};
    return count > 0;
}

static struct source_done done(struct source_reader *base)
{
    const struct rate_reader *r = (const struct rate_reader *)base;
    return (struct source_done){.next = r->end, .bytes = r->values.size};
}

static const struct source_reader_ops rate_reader = {
    .size = sizeof(struct rate_reader),
    .init = init,
    .deinit = deinit,
    .begin = begin,
    .next = next,
    .done = done,
};

/* --- the coordinator's half --- */

static void set_clock(struct source *base, struct source_clock clock)
{
    of(base)->rate.offset_ms = clock.offset_ms;
}

static int poll(struct source *base, int64_t now_ms, struct error *e)
{
    (void)e;
    struct rate_source *s = of(base);
    s->now_ms = now_ms - s->rate.offset_ms;
    if (!s->has_begun) {
        s->rate.since_ms = s->now_ms;
        s->has_begun = true;
    }
    return 0;
}

static int plan(struct source *base, uint64_t bytes_max, uint64_t *bytes, struct error *e)
{
    (void)e;
    struct rate_source *s = of(base);
    if (!s->is_rerun) {
        check(s->sequence == 0);
        uint64_t share = bytes_max / RECORD_BYTES > 0 ? bytes_max / RECORD_BYTES : 1;
        share = min_u64(share, s->records_max);
        uint64_t end = s->takes_all ? s->rows : min_u64(s->rows, due_end(&s->rate, s->now_ms));
        end = end > s->position ? end : s->position;
        s->plan_end = s->position + min_u64(share, end - s->position);
        s->due = end;
        s->is_idle = end == s->position && (s->never_ends || s->position < s->rows);
    }
    *bytes = (s->plan_end - s->position) * RECORD_BYTES;
    if (s->is_idle) {
        *bytes = 1;
    }
    return 0;
}

static int next_block(struct source *base, struct source_block *block, struct error *e)
{
    (void)e;
    struct rate_source *s = of(base);
    if (s->at >= s->plan_end && !(s->is_idle && s->sequence == 0)) {
        return 0;
    }
    uint64_t end = s->at + min_u64(BLOCK_VALUES, s->plan_end - s->at);
    *block = (struct source_block){
        .source = base->index,
        .order = SOURCE_ORDER(base->index, s->sequence),
        .partition_name = "rate",
        .reader = &rate_reader,
        .input = &s->rate,
        .start = s->at,
        .end = end,
        .bytes = (end - s->at) * RECORD_BYTES,
    };
    s->at = end;
    s->sequence++;
    s->in_flight++;
    return 1;
}

static void block_done(struct source *base, const struct source_block *block,
                       const struct source_done *done)
{
    struct rate_source *s = of(base);
    check(s->in_flight > 0 && done->next == block->end);
    s->in_flight--;
}

static int commit_into(struct source *base, struct store_batch *batch, struct error *e)
{
    (void)e;
    struct rate_source *s = of(base);
    check(s->in_flight == 0);
    if (s->is_stored && s->at == s->position) {
        return 0;
    }
    const uint64_t numbers[] = {s->at, s->rate.first, (uint64_t)s->rate.since_ms,
                                s->rate.rows_per_second};
    position_save(batch, META_RATE_POSITION, base->store_id, numbers, NUMBER_COUNT);
    return 0;
}

static void committed(struct source *base)
{
    struct rate_source *s = of(base);
    s->position = s->plan_end = s->at;
    s->sequence = 0;
    s->is_stored = true;
    s->is_rerun = false;
}

static void abandon(struct source *base)
{
    struct rate_source *s = of(base);
    if (!s->is_rerun) {
        s->plan_end = s->at;
        s->is_idle = s->is_idle && s->sequence > 0;
    }
    s->at = s->position;
    s->sequence = 0;
    s->in_flight = 0;
    s->is_rerun = true;
}

static bool is_drained(const struct source *base)
{
    const struct rate_source *s = (const struct rate_source *)base;
    return s->plan_end >= s->rows;
}

static void mark(struct source *base)
{
    of(base)->marked = of(base)->due;
}

static enum source_progress progress(struct source *base)
{
    const struct rate_source *s = of(base);
    return s->at >= s->due      ? SOURCE_AT_END
           : s->at >= s->marked ? SOURCE_PAST_MARK
                                : SOURCE_HAS_MORE;
}

static bool is_full(const struct source *base)
{
    const struct rate_source *s = (const struct rate_source *)base;
    return s->at == s->plan_end && s->plan_end < s->due &&
           s->plan_end - s->position < s->records_max;
}

static void each_partition(const struct source *base, source_partition_fn fn, void *context)
{
    const struct rate_source *s = (const struct rate_source *)base;
    fn(context, 0, s->at >= s->rows ? PARTITION_ENDED : PARTITION_IS_OPEN);
}

/* @return as position_load */
static int load_rate(struct store *store, uint16_t store_id, struct rate *rate, uint64_t *position,
                     struct error *e)
{
    uint64_t n[NUMBER_COUNT];
    int rc = position_load(store, META_RATE_POSITION, store_id, n, NUMBER_COUNT, e);
    if (rc == 1 && (n[3] == 0 || n[1] > n[0])) {
        return error_set(e, MILL_ECORRUPT, "the record META n/%u of a source's position is damaged",
                         store_id);
    }
    *rate = (struct rate){.first = n[1], .since_ms = (int64_t)n[2], .rows_per_second = n[3]};
    *position = n[0];
    return rc;
}

/* A rate that changed begins with the first value that was not committed. */
static int load_position(struct rate_source *s, struct store *store, struct error *e)
{
    struct rate old = {0};
    int rc = load_rate(store, s->base.store_id, &old, &s->position, e);
    if (rc <= 0) {
        return rc;
    }
    s->at = s->plan_end = s->position;
    s->has_begun = true;
    s->is_stored = old.rows_per_second == s->rate.rows_per_second;
    if (s->is_stored) {
        s->rate = old;
    } else {
        s->rate.first = s->position;
        s->rate.since_ms = due_ms(&old, s->position);
    }
    return 0;
}

static int open_source(struct source *base, const struct source_options *o, struct error *e)
{
    uint64_t rows = settings_count(&o->graph->settings, "rows");
    bool is_virtual = o->mode.clock == MODE_CLOCK_VIRTUAL;
    /* A profile takes the rows as a test does, but runs to the end of the input. */
    bool is_stepped = source_is_captured(o) &&
                      (is_virtual || o->mode.input == MODE_INPUT_GIVEN || !o->mode.is_bounded);
    if (rows == 0 && o->mode.is_bounded && !is_stepped) {
        return error_set(e, MILL_EINVAL,
                         "%s never ends, so --once would run forever: set a limit with rows = N",
                         o->label);
    }
    struct rate_source *s = of(base);
    s->rate.rows_per_second = settings_count(&o->graph->settings, "rows_per_second");
    check(s->rate.rows_per_second > 0);
    s->rows = rows > 0 ? rows : UINT64_MAX;
    s->records_max = o->graph->records_max > 0 ? o->graph->records_max : UINT64_MAX;
    s->takes_all = o->mode.is_bounded && !is_virtual;
    s->never_ends = is_stepped;
    s->has_begun = is_virtual;
    return load_position(s, o->store, e);
}

static bool add_location(const struct source *base, const struct reason_location *at,
                         struct buffer *b)
{
    (void)base;
    (void)!buffer_printf(b, "value %" PRIu64, at->offset + at->ordinal + 1);
    return true;
}

/* --- the past: the details are the rate --- */

static void add_rate(const struct rate *rate, struct buffer *details)
{
    (void)!bytes_add_u64(details, rate->first);
    (void)!bytes_add_u64(details, (uint64_t)rate->since_ms);
    (void)!bytes_add_u64(details, rate->rows_per_second);
    (void)!bytes_add_u64(details, (uint64_t)rate->offset_ms);
}

static void describe(struct source *base, const struct source_block *block,
                     const struct source_done *done, struct buffer *details)
{
    (void)block;
    (void)done;
    add_rate(&of(base)->rate, details);
}

static int take(struct source_finder *f, const struct recorded_block *b, struct source_block *block,
                struct error *e)
{
    struct rate *rate = block->input = arena_alloc(f->arena, sizeof *rate);
    struct reader in = reader_of(b->details);
    rate->first = reader_u64(&in);
    rate->since_ms = (int64_t)reader_u64(&in);
    rate->rows_per_second = reader_u64(&in);
    rate->offset_ms = (int64_t)reader_u64(&in);
    block->reader = &rate_reader;
    bool is_right = rate->rows_per_second > 0 && block->end - block->start <= BLOCK_VALUES;
    return in.failed || !is_right ? section_fail(e) : 0;
}

/* --- earlier input: the values since the rate last changed --- */

struct rate_earlier {
    struct source_earlier base;
    struct rate rate;
    uint64_t at;
    uint64_t end;
};

static int open_earlier(struct source_earlier *base, struct store *store, uint16_t store_id,
                        struct error *e)
{
    struct rate_earlier *x = (struct rate_earlier *)base;
    int rc = load_rate(store, store_id, &x->rate, &x->end, e);
    x->at = x->rate.first;
    if (x->at > 0) {
        struct earlier_amount gone = earlier_count(x->at, "value", "values");
        earlier_miss(
            base, text_format("rate_stream made %s at another rate, which is not kept", gone.text));
    }
    return rc < 0 ? rc : 0;
}

static int fill_earlier(struct source_earlier *base, struct error *e)
{
    (void)e;
    struct rate_earlier *x = (struct rate_earlier *)base;
    OWNED_BUFFER details = {.max = sizeof x->rate};
    add_rate(&x->rate, &details);
    base->room = base->is_first ? 1 : base->room;
    while (x->at < x->end && !earlier_is_full(base)) {
        uint64_t count = min_u64(BLOCK_VALUES, (base->room - 1) / RECORD_BYTES + 1);
        count = min_u64(count, x->end - x->at);
        struct source_block block = {.partition_name = "rate",
                                     .start = x->at,
                                     .end = x->at + count,
                                     .bytes = count * RECORD_BYTES};
        earlier_add(base,
                    (struct recorded_block){block, block.end, .details = buffer_slice(&details)});
        x->at = block.end;
    }
    return 0;
}

static const struct source_earlier_ops earlier_ops = {
    .size = sizeof(struct rate_earlier),
    .open = open_earlier,
    .fill = fill_earlier,
};

static const struct source_past_ops past_ops = {
    .letter = 'n',
    .describe = describe,
    .size = sizeof(struct source_finder),
    .take = take,
    .earlier = &earlier_ops,
    .add_location = add_location,
};

static const struct source_epoch_ops epoch_ops = {
    .poll = poll,
    .set_clock = set_clock,
    .mark = mark,
    .progress = progress,
    .is_full = is_full,
};

static const struct source_report_ops report_ops = {
    .add_location = add_location,
};

const struct source_ops source_rate = {
    .name = "rate",
    .size = sizeof(struct rate_source),
    .open = open_source,
    .plan = plan,
    .next_block = next_block,
    .block_done = block_done,
    .commit_into = commit_into,
    .committed = committed,
    .abandon = abandon,
    .is_drained = is_drained,
    .each_partition = each_partition,
    .epoch = &epoch_ops,
    .report = &report_ops,
    .past = &past_ops,
};
