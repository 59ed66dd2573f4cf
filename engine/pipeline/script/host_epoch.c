#include "pipeline/script/host_epoch.h"

#include <math.h>
#include <string.h>

#include "base/check.h"
#include "base/hash.h"
#include "base/profile/activity.h"
#include "base/text.h"
#include "pipeline/data/dotted_name.h"
#include "pipeline/data/doubts.h"
#include "pipeline/flow/ranks.h"
#include "pipeline/script/dead_letter.h"
#include "pipeline/script/host_lua.h"

#define GLOBAL_SLOT 1 /* of a table without keys; the generated code knows it */

#define WEEK_MS (INT64_C(7) * 24 * 3600 * 1000)
/* The batch waits for a full collection. */
#define TIDY_HEAP_BYTES_MAX (32 * MIB)

/* --- tables --- */

static void forget_slots(struct host *h, uint32_t stage)
{
    for (uint32_t i = 0; i < h->graph->segment_count; i++) {
        uint32_t *known = h->segments[i].known_slots;
        if (known != NULL && h->graph->segments[i].to == stage) {
            memset(known, 0, (LIMIT_DICTIONARY_ENTRIES_MAX + 1) * sizeof *known);
        }
    }
}

/* A cleared table may have forgotten its keys. Then the caches must forget their slots. */
static void renew_table(struct host *h, uint32_t stage)
{
    struct table *t = &h->stages[stage].table;
    if (h->stages[stage].cached_generation == t->generation) {
        return;
    }
    h->stages[stage].cached_generation = t->generation;
    forget_slots(h, stage);
    host_lua_forget(h, "forget_table", stage);
    const struct graph_stage *s = &h->graph->stages[stage];
    if (s->has_table && s->is_global) {
        uint32_t slot = table_slot(t, hash_key(GLOBAL_KEY, 1), (uint8_t)GLOBAL_KEY[0], "", 0);
        check(slot == GLOBAL_SLOT);
    }
}

static void clear_table(struct host *h, uint32_t stage)
{
    table_clear(&h->stages[stage].table);
    if (h->stages[stage].summaries.shared.full != 0) {
        table_forget_keys(&h->stages[stage].table); /* columns are as long as the highest slot */
    }
    summaries_clear(&h->stages[stage].summaries);
    host_end_life(h, MILL_OF_TABLE);
    renew_table(h, stage);
}

/* --- the beginning --- */

/* @param is_kept  all epochs that the host has seen are committed, or will be before this one */
static void begin_stage(struct host *h, uint32_t stage, bool is_kept)
{
    struct host_stage *own = &h->stages[stage];
    shuffle_clear(&own->shuffle);
    /* A single job uses this scale too, since it may go on from a cluster's state. */
    own->shuffle.epoch = h->epoch.number * SHARD_COUNT + h->epoch.first_shard;
    shuffle_clear(&own->second_pass.shuffle);
    own->second_pass.until_ms = WATERMARK_NONE;
    top_clear(&own->top);
    clear_table(h, stage);
    if (own->table.remembers && !is_kept) {
        table_forget_keys(&own->table);
        renew_table(h, stage);
    }
    own->is_sealed = false;
    own->window_end = WATERMARK_NONE;
}

/* Panes before this time are late. For sessions and joins: records before it. */
static int64_t needed_from(const struct graph_stage *s, int64_t watermark)
{
    const struct window_shape *w = &s->window;
    if (watermark == WATERMARK_NONE || !s->has_windows) {
        return watermark;
    }
    return w->kind == WINDOW_SESSION ? watermark - w->size_ms + 1
                                     : window_needed_from(w, window_scaled(w, watermark));
}

static void begin_times(struct host *h)
{
    const struct graph *g = h->graph;
    const int64_t *watermarks = h->epoch.watermarks;
    for (uint32_t i = 0; i < g->stage_count; i++) {
        int64_t watermark = watermarks == NULL ? WATERMARK_NONE : watermarks[i];
        /* In windows over batches, it is the time that all records of the epoch have. */
        int64_t needed_ms = g->stages[i].is_by_batch ? h->epoch.time_ms - h->epoch.shift_ms
                                                     : needed_from(&g->stages[i], watermark);
        h->stages[i].table.shared.needed_ms = (double)needed_ms;
        h->stages[i].table.shared.watermark_ms = (double)watermark;
    }
    for (uint32_t i = 0; i < g->event_count; i++) {
        bool is_bound = h->epoch.latest_ms != WATERMARK_END;
        h->times.events[i].limit_ms =
            is_bound ? (double)(h->epoch.latest_ms + g->events[i].max_ahead_ms) : HUGE_VAL;
    }
    h->times.seen_count = 0;
}

static void clear_full_splitters(struct host *h)
{
    for (uint32_t i = 0; i < h->graph->splitter_count; i++) {
        if (splitter_is_full(&h->splitters[i])) {
            splitter_clear(&h->splitters[i]);
            host_lua_forget(h, "forget_words", i);
            for (uint32_t stage = 0; stage < h->graph->stage_count; stage++) {
                forget_slots(h, stage);
            }
        }
    }
}

static void clear_counts(struct host *h)
{
    struct host_counts *c = &h->counts;
    memset(c->operators, 0, (h->graph->operator_count + 1) * sizeof *c->operators);
    memset(c->heads, 0, (h->graph->stage_count + 1) * sizeof *c->heads);
    memset(c->loops, 0, (h->graph->segment_count + 1) * sizeof *c->loops);
    c->records = 0;
    c->bytes = 0;
    c->errors = 0;
    c->rerun_errors = 0;
    c->unmigrated = 0;
    reasons_clear(&c->reasons);
}

/* Keys that are gone stay in a table until it exceeds its budget, and old garbage stays until it
 * has doubled the heap. In a quiet job, both would grow for months. */
static void tidy(struct host *h)
{
    for (uint32_t i = 0; i < h->graph->stage_count; i++) {
        table_forget_keys(&h->stages[i].table);
        renew_table(h, i);
    }
    if (h->lua.heap.used <= TIDY_HEAP_BYTES_MAX) {
        host_lua_collect(h);
    }
}

void host_begin(struct host *h, const struct host_epoch *epoch)
{
    bool is_kept = epoch->number > h->epoch.number &&
                   epoch->number - h->epoch.number == epoch->attempt - h->epoch.attempt;
    bool is_new_week =
        h->epoch.time_ms != 0 && h->epoch.time_ms / WEEK_MS != epoch->time_ms / WEEK_MS;
    h->epoch = *epoch;
    h->control.time_ms = (double)epoch->time_ms;
    bool is_virtual = epoch->latest_ms == WATERMARK_END;
    h->control.lead_ms = is_virtual ? 0 : (double)(epoch->time_ms - epoch->latest_ms);
    h->control.random[0] = epoch->seed;
    for (uint32_t i = 0; i < h->graph->stage_count; i++) {
        begin_stage(h, i, is_kept);
    }
    if (is_new_week) {
        tidy(h);
    }
    begin_times(h);
    for (uint32_t i = 0; i < h->graph->output_count; i++) {
        rows_clear(&h->rows[i]);
        h->rows[i].outlet = epoch->outlets == NULL ? NULL : epoch->outlets[i];
    }
    for (uint32_t i = 0; i < h->graph->tee_count; i++) {
        h->tees[i].count = 0; /* an abandoned run may have left records in it */
    }
    clear_full_splitters(h);
    host_lua_check_captured(h, false);
    clear_counts(h);
    error_clear(&h->failure.fatal);
    if (side_reader_refresh(&h->sides)) {
        host_end_life(h, MILL_OF_CHUNK);
    }
}

/* --- writing values --- */

static int lose_value(struct host *h, uint32_t stage, uint32_t slot, const char *message,
                      struct error *e)
{
    if (h->value.failed || h->value.size > LIMIT_RECORD_BYTES_MAX) {
        table_lose(&h->stages[stage].table, slot); /* drops other workers' values of the key too */
        return 0;
    }
    return dead_letter_of_slot(h, stage, slot, message == NULL ? "cannot be kept" : message, e);
}

/* Write the slots from control.i on. The Lua function ends early at a value that it cannot
 * write. */
static int write_values(struct host *h, uint32_t stage, struct error *e)
{
    struct mill_control *c = &h->control;
    int rc = 0;
    int lua_rc = 0;
    while (rc == 0 && c->i < c->n &&
           call_function(h, h->stages[stage].seal, &lua_rc) != CALL_DONE) {
        rc = call_goes_on(h, e);
        if (rc != 0) {
            break;
        }
        const char *message = lua_tostring(h->lua.L, -1);
        watchdog_forgive(&h->watch);
        heap_forgive(&h->lua.heap);
        rc = lose_value(h, stage, h->stages[stage].table.touched[c->i], message, e);
        c->i++;
    }
    return rc;
}

/* Warn of fields that no record has had. An aggregate just skips a record without its field, so a
 * misspelt name would go unnoticed. */
static void doubt_fields(struct host *h, uint32_t stage)
{
    const char *label = h->graph->operators[h->graph->stages[stage].operator_id].label;
    const struct summary_aggregate *aggregate = NULL;
    while ((aggregate = summaries_take_unread(&h->stages[stage].summaries)) != NULL) {
        OWNED char *topic = text_format("%s %s", label, aggregate->field);
        char advice[DOTTED_ADVICE_BYTES];
        bool is_path = mill_dotted_advice(aggregate->field, false, true, advice, sizeof advice);
        OWNED char *text = text_format(
            "%s: the field \"%s\" is missing or null in the first records, so they do not "
            "count in its aggregate; %s",
            label, aggregate->field,
            is_path ? advice
                    : "check its spelling. For a field that only some records have, "
                      "pass a function instead of its name to end this warning");
        mill_doubt(topic, text);
    }
}

/* Write the values that are in the Lua heap, or in columns, into the table as bytes. */
static int seal_table(struct host *h, uint32_t stage, struct error *e)
{
    struct table *t = &h->stages[stage].table;
    table_add_waiting(t);
    if (h->graph->stages[stage].combine == COMBINE_SUMMARY) {
        summaries_seal(&h->stages[stage].summaries, t);
        if (t->touched_count > 0) {
            doubt_fields(h, stage);
        }
        return 0;
    }
    table_seal_sums(t);
    if (t->best_count > 0) {
        ranks_seal(t);
    }
    if (!h->graph->stages[stage].has_seal || t->touched_count == 0) {
        return 0;
    }
    struct mill_control saved = h->control;
    h->control.i = 0;
    h->control.n = t->touched_count;
    h->control.op = h->graph->stages[stage].operator_id;
    h->control.call++;
    heap_lift(&h->lua.heap);
    watch_allow_all(&h->watch); /* a value has at most 16 MiB, so writing it ends */
    int rc = write_values(h, stage, e);
    watch_allow(&h->watch, h->graph->options.deadline_ms);
    heap_lower(&h->lua.heap);
    saved.call = h->control.call;
    h->control = saved;
    return rc;
}

static int relieve_table(struct host *h, uint32_t stage, struct error *e)
{
    struct host_stage *own = &h->stages[stage];
    int rc = seal_table(h, stage, e);
    if (rc != 0) {
        return rc;
    }
    shuffle_add_table(&own->shuffle, &own->table);
    rc = shuffle_spill(&own->shuffle);
    if (rc != 0) {
        *e = own->shuffle.error;
        return rc;
    }
    clear_table(h, stage);
    return 0;
}

int host_relieve_tables(struct host *h, bool all, struct error *e)
{
    int rc = 0;
    for (uint32_t i = 0; i < h->graph->stage_count && rc == 0; i++) {
        const struct host_stage *own = &h->stages[i];
        bool is_filling = h->graph->stages[i].has_table && !own->is_sealed;
        if (is_filling && (all || own->table.shared.full != 0)) {
            rc = relieve_table(h, i, e);
        }
    }
    return rc;
}

int host_seal_stage(struct host *h, uint32_t stage, struct error *e)
{
    WORKING_FOR(WORK_SHUFFLE,
                graph_json_label(&h->graph->operators[h->graph->stages[stage].operator_id]));
    struct host_stage *own = &h->stages[stage];
    if (h->graph->stages[stage].has_table) {
        int rc = seal_table(h, stage, e);
        if (rc != 0) {
            return rc;
        }
        shuffle_add_table(&own->shuffle, &own->table);
    }
    own->is_sealed = true;
    return 0;
}
