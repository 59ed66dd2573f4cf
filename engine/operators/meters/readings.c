/*
 * The stage before a window that has aggregates of counters or gauges. It takes the readings of
 * each key in the order of time, and gives pieces (meter_key.h), which the window adds up.
 *
 *     shuffles ─► bundles.h ────┐
 *                  └► held.h ───┤                       ┌─► pieces, records, "complete" ─► window
 *     keys whose time has come ─┴─by key─► meter_key.h ─┴─► state delta
 *
 * A record that is in no bundle is the array [id, reading, id, reading, ...]. If the window has
 * other aggregates too, the record itself is the last element, and is passed on. A late
 * record comes at the watermark, as [LATE_ID, its own time, id, reading, ...], with the readings
 * that hold.
 *
 * A piece comes at the latest when the watermark is max_gap beyond its pane. So the window's
 * watermark is that much lower.
 */
#include <math.h>
#include <string.h>

#include "base/check.h"
#include "base/min_max.h"
#include "base/text.h"
#include "operators/meters/bundles.h"
#include "operators/meters/meter_store.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/msgpack.h"
#include "pipeline/data/msgpack_short.h"
#include "pipeline/stage/held.h"
#include "pipeline/stage/shard.h"
#include "pipeline/stage/types/state_values.h"

#define OWN_BYTES_MAX   (8 * MIB) /* of a shuffle in memory; more goes to disk */
#define STATE_BYTES_MAX (4 * KIB)
#define LATE_ID         (-1)

/* mill_group.left, for operators/meters/readings.lua. A piece adds the index of its series. */
enum { GIVEN_RECORD, GIVEN_COMPLETE, GIVEN_PIECE };

/* The times of an epoch. */
struct horizon {
    uint64_t held_ms; /* records before this time are taken */
    uint64_t due_ms;  /* keys advance to this time; METER_NEVER: they finish */
};

struct readings {
    struct stage_chunk *c;
    struct error *error;
    int rc; /* the first failure in a call of `tell` */
    struct meter meter;
    struct horizon at;
    bool tells_complete;
    bool passes_records;
    uint64_t events[METER_EVENT_KINDS];
    uint32_t warned[METER_EVENT_KINDS]; /* a bit for each series */
    struct bundles bundles;
    struct state_values values;

    /* The key in hand. */
    struct buffer key; /* empty: none */
    struct meter_key state;
    struct stored_value stored;
    uint32_t given;
    uint32_t taken; /* of the rows of its bundles */
    struct buffer value;
};

/* @return METER_NEVER: the input does not end */
static uint64_t end_of_records(const struct stage_task *t)
{
    return t->last_record_ms == WATERMARK_END
               ? METER_NEVER
               : not_negative(max_i64(t->last_record_ms, t->earned_ms));
}

/* running() waits for nothing, so neither the clock nor the end of the input ends its series. The
 * end of an earlier run may have moved the watermark far beyond the records, and a series that
 * holds must not follow it there. */
static struct horizon horizon_of(const struct graph_stage *stage, const struct stage_task *t)
{
    uint64_t held_ms =
        t->watermark_ms == WATERMARK_END ? METER_NEVER : not_negative(t->watermark_ms);
    if (settings_flag(&stage->settings, "is_endless")) {
        return (struct horizon){held_ms, not_negative(t->earned_ms)};
    }
    bool is_cut = held_ms != METER_NEVER && settings_flag(&stage->settings, "has_held_series");
    return (struct horizon){held_ms, is_cut ? min_u64(held_ms, end_of_records(t)) : held_ms};
}

/* --- settings --- */

/* @owns the caller */
static char *name_of_setting(const char *name, uint32_t series)
{
    return text_format("%s%u", name, series + 1);
}

static uint64_t count_of_series(const struct settings *s, const char *name, uint32_t series)
{
    OWNED char *full = name_of_setting(name, series);
    return settings_count_or_zero(s, full);
}

static void read_rules(const struct stage_chunk *c, struct meter *m)
{
    const struct settings *s = &c->stage->settings;
    const struct graph_stage *next = &c->h->graph->stages[settings_count(s, "window_stage") - 1];
    m->window = next->is_endless ? NULL : &next->window;
    m->is_eager = settings_flag(s, "is_eager");
    m->wait_ms = settings_count_or_zero(s, "wait_ms");
    m->closed_ms = not_negative(c->task->before_ms);
    m->closed_ms -= min_u64(m->closed_ms, settings_count_or_zero(s, "delay_ms"));
    m->count = (uint32_t)settings_count(s, "series");
    check(m->count <= METER_SERIES_MAX);
    for (uint32_t i = 0; i < m->count; i++) {
        m->rules[i] = (struct meter_rule){
            .id = count_of_series(s, "id", i),
            .shape = (enum meter_shape)count_of_series(s, "shape", i),
            .gap_ms = count_of_series(s, "gap_ms", i),
            .forget_ms = count_of_series(s, "forget_ms", i),
            .rolls_over_at = (double)count_of_series(s, "rolls_over_at", i),
            .doubts_leaps = count_of_series(s, "doubts_leaps", i) != 0,
        };
    }
}

/* --- what a key gives --- */

static void give_group(struct readings *r, uint32_t what, const struct mill_cell *cell,
                       uint64_t time_ms, uint64_t known_ms, const struct input_position *position)
{
    if (r->rc != 0) {
        return;
    }
    struct mill_group *g = stage_chunk_add_value(r->c, buffer_slice(&r->key), cell, true);
    g->ordinal = r->given++;
    g->left = what;
    if (position != NULL) {
        stage_chunk_carry_at(r->c, time_ms, position);
    }
    g->start_ms = (double)time_ms;
    g->end_ms = (double)known_ms;
    r->rc = stage_chunk_is_full(r->c) ? stage_chunk_flush(r->c, r->error) : 0;
}

/* The settings with the text after the key. A series that lacks one has no such warning. */
static const char *const warnings[METER_EVENT_KINDS] = {
    [METER_GAP] = "on_gap",
    [METER_RESET] = "on_reset",
    [METER_HIGH_RESET] = "on_high_reset",
    [METER_LONG_DIP] = "on_long_dip",
    [METER_TAKEN_BACK] = "on_taken_back",
    [METER_JUMP] = "on_jump",
    [METER_LONE_JUMP] = "on_lone_jump",
    [METER_GUESS] = "on_guess",
    [METER_FORGOTTEN] = "on_forgotten",
    [METER_UNDECIDED] = "on_undecided",
};

static void warn_of_key(const struct readings *r, const char *name, uint32_t series)
{
    if (name == NULL || r->c->h->options.is_quiet) {
        return;
    }
    OWNED char *setting = name_of_setting(name, series);
    const char *text = settings_text(&r->c->stage->settings, setting);
    if (text != NULL) {
        OWNED char *key = stage_key_text(buffer_slice(&r->key));
        stage_chunk_warn(r->c, name, "the key %.*s %s", STAGE_KEY_SHOWN, key, text);
    }
}

static void take_event(void *context, const struct meter_event *event)
{
    struct readings *r = context;
    struct mill_cell amount = cell_number(event->amount);
    if (event->kind == METER_PIECE) {
        give_group(r, GIVEN_PIECE + event->series, &amount, event->time_ms, event->known_ms, NULL);
    } else if (event->kind == METER_COMPLETE && r->tells_complete) {
        give_group(r, GIVEN_COMPLETE, &amount, event->time_ms, 0, NULL);
    } else if ((r->warned[event->kind] >> event->series & 1) == 0) {
        r->warned[event->kind] |= 1u << event->series;
        warn_of_key(r, warnings[event->kind], event->series);
    }
    r->events[event->kind]++;
}

static struct meter_counts counts_of(const uint64_t *events)
{
    return (struct meter_counts){
        .gaps = events[METER_GAP],
        .resets = events[METER_RESET] + events[METER_HIGH_RESET],
        .roll_overs = events[METER_ROLL_OVER],
        .glitches = events[METER_GLITCH] + events[METER_LONG_DIP] + events[METER_TAKEN_BACK],
        .undecided = events[METER_UNDECIDED],
        .forgotten = events[METER_FORGOTTEN],
        .jumps = events[METER_JUMP] + events[METER_LONE_JUMP] + events[METER_GUESS],
    };
}

/* --- a key --- */

static int begin_key(struct readings *r, struct slice key, struct error *e)
{
    int rc = buffer_append(&r->key, key.data, key.size);
    check(rc == 0);
    memset(&r->state, 0,
           offsetof(struct meter_key, series) + r->meter.count * sizeof *r->state.series);
    r->given = 0;
    r->taken = 0;
    rc = state_values_get(&r->values, key, &r->stored, e);
    if (rc == 0 && r->stored.exists) {
        rc = meter_state_read(r->stored.bytes, &r->meter, &r->state, e);
    }
    if (rc == 0 && r->stored.exists) {
        meter_find_panes(&r->meter, &r->state);
    }
    return rc == 0 ? bundles_load(&r->bundles, buffer_slice(&r->key), e) : rc;
}

static bool comes_before(const struct bundles *b, uint32_t row, const struct shuffle_entry *held)
{
    uint64_t time_ms = b->rows[row].time_ms;
    return time_ms != held->order
               ? time_ms < held->order
               : position_compare(&b->positions[b->rows[row].bundle], &held->position) < 0;
}

/* @param until  a record that was held; NULL: take all rows */
static void take_rows(struct readings *r, const struct shuffle_entry *until)
{
    const struct bundles *b = &r->bundles;
    for (; r->taken < b->row_count && (until == NULL || comes_before(b, r->taken, until));
         r->taken++) {
        const double *values = b->values + (size_t)b->rows[r->taken].index * r->meter.count;
        meter_begin_record(&r->meter, &r->state, b->rows[r->taken].time_ms);
        for (uint32_t i = 0; i < r->meter.count; i++) {
            if (!isnan(values[i])) {
                meter_read(&r->meter, &r->state, i, values[i]);
            }
        }
    }
}

static void write_state(struct readings *r)
{
    uint64_t due_ms = meter_due(&r->meter, &r->state);
    if (due_ms == METER_NEVER) {
        state_values_remove(&r->values, buffer_slice(&r->key), &r->stored);
        return;
    }
    meter_state_write(&r->meter, &r->state, &r->value);
    state_values_put(&r->values, buffer_slice(&r->key), &r->stored, &r->value, due_ms - 1);
}

/* The end of the input is no gap. Only what records have brought the watermark past is one. */
static int end_key(struct readings *r, struct error *e)
{
    if (r->key.size == 0) {
        return 0;
    }
    take_rows(r, NULL);
    bool is_end = r->at.due_ms == METER_NEVER;
    meter_advance(&r->meter, &r->state,
                  is_end ? not_negative(r->c->task->earned_ms) : r->at.due_ms);
    if (is_end) {
        uint64_t end_ms = end_of_records(r->c->task);
        meter_finish(&r->meter, &r->state, end_ms == METER_NEVER ? 0 : end_ms);
    }
    write_state(r);
    buffer_clear(&r->key);
    return r->rc == 0 && stage_chunk_is_full(r->c) ? stage_chunk_flush(r->c, e) : r->rc;
}

/* @return false: the value at *at is no number */
static bool next_number(struct slice all, size_t *at, double *number)
{
    size_t size = msgpack_short_size(all, *at);
    struct mill_cell cell = cell_of_msgpack((struct slice){all.data + *at, size});
    *at += size;
    *number = cell.num;
    return cell.kind == MILL_NUMBER;
}

/* @return the own time of a late record, whose first pair is at `at`; else METER_NEVER */
static uint64_t late_time_of(struct slice all, size_t at)
{
    double id = 0;
    double time_ms = 0;
    bool is_late = next_number(all, &at, &id) && id == LATE_ID && next_number(all, &at, &time_ms) &&
                   time_ms < (double)((uint64_t)1 << 48);
    return is_late ? (uint64_t)fmax(time_ms, 0) : METER_NEVER;
}

/* As in horizon_of, a late record does not follow the watermark beyond the records. */
static void begin_record(struct readings *r, uint64_t time_ms, uint64_t late_ms)
{
    if (late_ms == METER_NEVER) {
        meter_begin_record(&r->meter, &r->state, time_ms);
        return;
    }
    uint64_t from_ms = min_u64(time_ms, end_of_records(r->c->task));
    meter_begin_late(&r->meter, &r->state, max_u64(from_ms, late_ms));
}

/* @param late_ms  the own time of a late record; else METER_NEVER */
static void take_reading(struct readings *r, double id, double value, uint64_t late_ms)
{
    for (uint32_t i = 0; i < r->meter.count; i++) {
        if (!meter_is_source(id, r->meter.rules[i].id)) {
            continue;
        }
        if (late_ms == METER_NEVER) {
            meter_read(&r->meter, &r->state, i, value);
        } else {
            meter_read_late(&r->meter, &r->state, i, value, late_ms);
        }
    }
}

static int take_record(struct readings *r, const struct shuffle_entry *entry, struct error *e)
{
    struct slice all = {entry->cell.ptr, entry->cell.kind == MILL_PACKED ? entry->cell.len : 0};
    uint32_t count = 0;
    size_t at = all.size == 0 ? 0 : msgpack_array_header(all.data, all.size, &count);
    bool is_sound = at > 0;
    uint64_t late_ms = is_sound && count >= 2 ? late_time_of(all, at) : METER_NEVER;
    take_rows(r, entry);
    begin_record(r, entry->order, late_ms);
    for (; is_sound && count >= 2; count -= 2) {
        double id = 0;
        double value = 0;
        is_sound = next_number(all, &at, &id) && next_number(all, &at, &value);
        if (is_sound && id != LATE_ID) {
            take_reading(r, id, value, late_ms);
        }
    }
    if (!is_sound || (count == 1) != (at < all.size)) {
        return error_set(e, MILL_ECORRUPT, "a reading that waited for the watermark is damaged");
    }
    if (count == 1 && r->passes_records) {
        struct mill_cell record = cell_of_msgpack((struct slice){all.data + at, all.size - at});
        give_group(r, GIVEN_RECORD, &record, entry->order, 0, &entry->position);
    }
    return r->rc;
}

static bool has_earlier_key(const struct shuffle_entry *a, const struct shuffle_entry *b)
{
    return shard_compare_key(a, b->key_group, (struct slice){b->key, b->key_size}) < 0;
}

/* End the key in hand, and run the keys that have only bundles. @param until  NULL: all */
static int run_keys_before(struct readings *r, const struct shuffle_entry *until, struct error *e)
{
    int rc = end_key(r, e);
    while (rc == 0 && r->bundles.next != NULL &&
           (until == NULL || has_earlier_key(r->bundles.next, until))) {
        rc = begin_key(r, (struct slice){r->bundles.next->key, r->bundles.next->key_size}, e);
        rc = rc == 0 ? end_key(r, e) : rc;
    }
    return rc;
}

static int take_entry(void *context, const struct shuffle_entry *entry, struct error *e)
{
    struct readings *r = context;
    struct slice key = {entry->key, entry->key_size};
    int rc = 0;
    if (!slice_equal(buffer_slice(&r->key), key)) {
        rc = run_keys_before(r, entry, e);
        rc = rc == 0 ? begin_key(r, key, e) : rc;
    }
    return rc == 0 && !shard_is_mark(entry) ? take_record(r, entry, e) : rc;
}

/* --- a shard --- */

/* held.h reads the shuffles of a task, so it gets one without bundles. */
static int release_singles(struct readings *r, const struct held_release *release, struct error *e)
{
    struct mill_shuffle singles;
    shuffle_init(&singles, r->c->h->options.spill_folder, OWN_BYTES_MAX);
    struct stage_task task = *r->c->task;
    task.shuffles = (struct mill_shuffle *[]){&singles};
    task.worker_count = 1;
    struct stage_chunk view = {.h = r->c->h, .task = &task, .stage = r->c->stage};
    int rc = bundles_divide(&r->bundles, &singles, e);
    rc = rc == 0 ? held_release(&view, release, e) : rc;
    shuffle_deinit(&singles);
    return rc;
}

static int run_shard(struct readings *r, struct error *e)
{
    const struct stage_task *t = r->c->task;
    struct held_release release = {
        .until_ms = r->at.held_ms,
        .has_times = true,
        .is_last = r->at.held_ms == METER_NEVER,
        .own = &r->values.marks,
        .take = take_entry,
        .context = r,
    };
    int rc = state_values_begin(&r->values, r->at.due_ms, NULL, e);
    /* A cluster's topic may have bundles of an earlier script. */
    bool has_bundles =
        settings_flag(&r->c->stage->settings, "has_bundles") || r->c->h->graph->cluster.count > 0;
    if (rc == 0) {
        rc = has_bundles ? release_singles(r, &release, e) : held_release(r->c, &release, e);
    }
    rc = rc == 0 ? run_keys_before(r, NULL, e) : rc;
    rc = rc == 0 ? stage_chunk_flush(r->c, e) : rc;
    rc = rc == 0 ? state_values_end(&r->values, e) : rc;
    return rc == 0 ? meter_counts_add(t, counts_of(r->events), e) : rc;
}

static int run(struct stage_chunk *c, struct error *e)
{
    struct readings r = {
        .c = c,
        .error = e,
        .meter = {.tell = take_event, .context = &r},
        .at = horizon_of(c->stage, c->task),
        .tells_complete = settings_flag(&c->stage->settings, "tells_complete"),
        .passes_records = settings_flag(&c->stage->settings, "passes_records"),
        .key.max = LIMIT_KEY_BYTES_MAX + KIB,
        .value.max = STATE_BYTES_MAX,
    };
    r.bundles = (struct bundles){.task = c->task, .meter = &r.meter, .until_ms = r.at.held_ms};
    read_rules(c, &r.meter);
    state_values_init(&r.values, c, &meter_value_type, 1);
    int rc = run_shard(&r, e);
    stage_chunk_reach(c, (int64_t)r.meter.reached_ms);
    bundles_deinit(&r.bundles);
    state_values_deinit(&r.values);
    buffer_deinit(&r.key);
    buffer_deinit(&r.value);
    return rc;
}

/* --- without records --- */

static bool is_idle(const struct graph_stage *stage, const struct stage_task *t)
{
    struct horizon at = horizon_of(stage, t);
    return !held_has_due(t, at.held_ms) &&
           !state_values_are_due(t, &meter_value_type, at.due_ms, NULL);
}

static bool waits_for_end(const struct stage_task *t)
{
    return held_waits_for_end(t) || meter_has_open_keys(t);
}

const struct stage_ops stage_readings = {
    .name = "readings",
    .form_of = meter_form_of,
    .run = run,
    .is_idle = is_idle,
    .waits_for_end = waits_for_end,
    .count_held = held_count,
    .holds_before = held_has_due,
    .pack_figures = meter_pack_figures,
};
