/*
 * update_state_by_key: the function is called in each epoch for each key that has records or state.
 *
 *     shuffles of all workers ─merge─┐
 *     state of the store ────────────┴─by key─► a group for each key ─► segments ─► state delta
 *
 * The store has a key's state as msgpack, with its version (pipeline/state/value_version.h). States
 * of another version are converted in the first epoch, as all states are read.
 */
#include "base/check.h"
#include "pipeline/data/cell.h"
#include "pipeline/stage/migration.h"
#include "pipeline/stage/shard.h"
#include "pipeline/stage/stage_chunk.h"
#include "pipeline/stage/state_form.h"
#include "pipeline/stage/state_scan.h"
#include "pipeline/state/value_version.h"

/* Write what the loop decided about the state of each group. */
static void write_state(struct stage_chunk *c)
{
    struct buffer *value = &c->h->value;
    for (uint32_t i = 0; i < c->group_count; i++) {
        const struct mill_group *g = &c->h->chunk.groups[i];
        if ((g->changed & (GROUP_CHANGED | GROUP_INITIAL)) == 0) {
            continue;
        }
        struct key_item item = key_item_at(AREA_VALUE, 0, stage_group_key(g));
        buffer_clear(value);
        /* An initial state that could not be converted. */
        bool is_old = (g->changed & GROUP_OLD) != 0;
        stage_chunk_add_version(c, value, is_old ? c->task->version_before : 0);
        bool is_changed = (g->changed & GROUP_CHANGED) != 0;
        if (cell_add_msgpack(is_changed ? &g->after : &g->state, value)) {
            state_put(STATE_OF(c->task), item, buffer_slice(value));
        } else {
            state_remove(STATE_OF(c->task), item);
        }
    }
}

static int flush(struct stage_chunk *c, struct error *e)
{
    if (c->group_count == 0) {
        return 0;
    }
    int rc = stage_chunk_report_lost(c, e);
    rc = rc == 0 ? stage_chunk_run(c, e) : rc;
    if (rc == 0) {
        write_state(c);
    }
    stage_chunk_clear(c);
    return rc;
}

/* @return 0, or MILL_ECORRUPT */
static int set_state(struct stage_chunk *c, struct mill_group *g, const struct state_scan *scan,
                     struct error *e)
{
    struct slice value = scan->value;
    uint16_t old = c->task->version_before;
    int rc = scan->is_initial ? 0 : stage_chunk_take_version(c, &value, &old, e);
    g->state = cell_of_msgpack(arena_slice(&c->h->arena, value));
    g->changed = (scan->is_initial ? GROUP_INITIAL : 0) | (old > 0 ? GROUP_OLD : 0);
    return rc;
}

/* Go through all keys that have state or records, in key order. */
static int run_keys(void *context, struct merge *m, struct error *e)
{
    struct stage_chunk *c = context;
    struct state_merge k = {.merge = m};
    int rc = 0;
    state_scan_open(&k.scan, c->task);
    while (rc == 0 && (rc = state_merge_next(&k, e)) == 1) {
        struct mill_group *g = stage_chunk_add_group(c, k.key.data, (uint32_t)k.key.size);
        rc = k.has_state ? set_state(c, g, &k.scan, e) : 0;
        if (rc == 0 && k.has_records) {
            k.entries_left = stage_chunk_read_key(c, m, &k.entry, g, e);
        }
        if (rc == 0 && k.entries_left >= 0 && stage_chunk_is_full(c)) {
            rc = flush(c, e);
        }
    }
    state_scan_close(&k.scan);
    return rc == 0 ? flush(c, e) : rc;
}

/* Store a new operator's initial states unchanged, because its input comes only later. */
static int keep_initials(struct stage_chunk *c, struct error *e)
{
    struct state_scan scan;
    state_scan_open(&scan, c->task);
    int rc = state_scan_next(&scan, e);
    for (; rc == 1; rc = state_scan_next(&scan, e)) {
        struct buffer *value = &c->h->value;
        buffer_clear(value);
        stage_chunk_add_version(c, value, c->task->version_before);
        rc = buffer_append(value, scan.value.data, scan.value.size);
        check(rc == 0);
        state_put(STATE_OF(c->task), key_item_at(AREA_VALUE, 0, scan.key), buffer_slice(value));
    }
    state_scan_close(&scan);
    return rc;
}

static int run(struct stage_chunk *c, struct error *e)
{
    if (!c->task->is_due) {
        return c->task->initial == NULL ? 0 : keep_initials(c, e);
    }
    struct migration migration;
    int rc = migration_begin(&migration, c, NULL, NULL, e);
    rc = rc == 0 ? shard_read(c->task, NULL, run_keys, c, e) : rc;
    migration_end(&migration);
    return rc;
}

static bool is_idle(const struct graph_stage *stage, const struct stage_task *t)
{
    (void)stage;
    return !t->is_due || !state_has_any(STATE_OF(t), ~t->ignored_shards, state_area(AREA_VALUE));
}

/* --- the form (pipeline/stage/state_form.h) --- */

static int show_update(const struct state_subject *s, const struct key_state *k,
                       struct state_shown *into, struct error *e)
{
    return state_form_show_versioned(s, k->items[0].value, into, e);
}

static int set_update(const struct state_subject *s, const struct key_state *k, struct slice value,
                      struct key_items *into, struct error *e)
{
    OWNED_BUFFER stored = {.max = SIZE_MAX / 2};
    (void)e;
    (void)!value_version_add(&stored, s->version);
    (void)!buffer_append(&stored, value.data, value.size);
    key_items_put(into, k, AREA_VALUE, 0, buffer_slice(&stored));
    return 0;
}

static const struct state_form *form_of(const char *kind)
{
    static const struct state_form form = {
        .areas = AREA_BIT(AREA_VALUE), .has_values = true, .show = show_update, .set = set_update};
    return strcmp(kind, "update_state_by_key") == 0 ? &form : NULL;
}

const struct stage_ops stage_update = {
    .name = "update",
    .form_of = form_of,
    .visits_keys = true,
    .has_values = true,
    .run = run,
    .is_idle = is_idle,
};
