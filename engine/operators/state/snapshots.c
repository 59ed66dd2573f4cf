/*
 * state_snapshots: all keys of a map_with_state with their states, in each epoch, as they are after
 * that epoch.
 *
 *     map_with_state ─► states that changed ─┐
 *     states that were written in bulk ──────┤
 *     the other states ──────────────────────┴─by key─► a group for each key ─► segments
 *
 * The store has the states from before the epoch. So map_with_state sends its changes through this
 * stage's shuffle. The results of its function also arrive here, as with any stream, but are not
 * read.
 */
#include "operators/state/snapshots.h"

#include <string.h>

#include "operators/state/state_value.h"
#include "pipeline/data/cell.h"
#include "pipeline/stage/shard.h"
#include "pipeline/stage/stage_chunk.h"
#include "pipeline/stage/state_scan.h"
#include "pipeline/stage/types/state_values.h"

#define SLICED_BYTES_MAX (8 * MIB) /* in memory; more goes to disk */

static uint32_t state_owner(const struct graph_stage *stage)
{
    return (uint32_t)settings_count(&stage->settings, "shows") - 1; /* the plan counts from 1 */
}

uint32_t snapshots_of(const struct graph *g, uint32_t stage)
{
    for (uint32_t i = 0; i < g->stage_count; i++) {
        if (strcmp(g->stages[i].kind, "snapshots") == 0 && state_owner(&g->stages[i]) == stage) {
            return i;
        }
    }
    return SNAPSHOTS_NONE;
}

/* @param is_new  it is of this epoch, and so replaces what a slice has */
static int add_change(struct mill_shuffle *s, const struct snapshot_change *change, bool is_new,
                      struct error *e)
{
    struct shuffle_entry entry = shuffle_entry_of(change->key);
    entry.order = is_new;
    entry.origin = change->number;
    entry.cell = change->state;
    entry.cell.known = change->old_version;
    if (entry.cell.kind == MILL_EMPTY) {
        entry.cell = (struct mill_cell){.kind = MILL_NUMBER}; /* a mark: the key has no state now */
    }
    return shuffle_put(s, &entry, e);
}

int snapshots_tell(struct host *h, uint32_t to, const struct snapshot_change *change,
                   struct error *e)
{
    return add_change(&h->stages[to].shuffle, change, true, e);
}

/* Add the key's last reported state. @return as merge_next */
static int add_told(struct stage_chunk *c, struct merge *m, const struct shuffle_entry **entry,
                    struct error *e)
{
    struct mill_group *g = stage_chunk_add_group(c, (*entry)->key, (*entry)->key_size);
    bool is_removed = false;
    int rc = 1;
    while (rc == 1 && g->key_len == (*entry)->key_size &&
           memcmp(g->key, (*entry)->key, g->key_len) == 0) {
        c->cell_count = g->first;
        stage_chunk_add_cell(c, &(*entry)->cell, true);
        is_removed = shard_is_mark(*entry);
        rc = merge_next(m, entry, e);
    }
    g->count = 1;
    if (is_removed) {
        c->cell_count = g->first;
        c->group_count--;
    }
    return rc;
}

static int add_stored(struct stage_chunk *c, const struct state_scan *scan, struct error *e)
{
    struct state_value value;
    uint16_t old = 0;
    int rc = state_value_read(scan->value, &value, e);
    struct slice state = value.state;
    rc = rc == 0 ? stage_chunk_take_version(c, &state, &old, e) : rc;
    if (rc == 0) {
        struct mill_cell cell = cell_of_msgpack(arena_slice(&c->h->arena, state));
        cell.known = old;
        stage_chunk_add_value(c, scan->key, &cell, false);
    }
    return rc;
}

/* Go through all keys that the store has or that changed, in key order. */
static int run_keys(void *context, struct merge *m, struct error *e)
{
    struct stage_chunk *c = context;
    struct state_merge k = {.merge = m};
    int rc = 0;
    state_scan_open(&k.scan, c->task);
    while (rc == 0 && (rc = state_merge_next(&k, e)) == 1) {
        rc = k.has_records ? 0 : add_stored(c, &k.scan, e);
        if (rc == 0 && k.has_records) {
            k.entries_left = add_told(c, m, &k.entry, e);
        }
        if (rc == 0 && k.entries_left >= 0 && stage_chunk_is_full(c)) {
            rc = stage_chunk_flush(c, e);
        }
    }
    state_scan_close(&k.scan);
    return rc == 0 ? stage_chunk_flush(c, e) : rc;
}

struct sliced {
    struct stage_chunk *c;
    struct mill_shuffle states;
};

static int add_sliced(void *context, const struct key_item *entry, struct error *e)
{
    struct sliced *s = context;
    struct state_value value;
    struct snapshot_change change = {.key = entry->key};
    int rc = state_value_read(entry->value, &value, e);
    rc = rc == 0 ? stage_chunk_take_version(s->c, &value.state, &change.old_version, e) : rc;
    if (rc != 0) {
        return rc;
    }
    change.state = cell_of_msgpack(value.state);
    return add_change(&s->states, &change, false, e);
}

static int run(struct stage_chunk *c, struct error *e)
{
    if (!c->task->is_due) {
        return 0;
    }
    struct sliced sliced = {.c = c};
    shuffle_init(&sliced.states, c->h->options.spill_folder, SLICED_BYTES_MAX);
    int rc = state_values_each_in_bulk(STATE_OF(c->task), add_sliced, &sliced, e);
    rc = rc == 0 ? shard_read(c->task, &sliced.states, run_keys, c, e) : rc;
    shuffle_deinit(&sliced.states);
    return rc;
}

static bool is_idle(const struct graph_stage *stage, const struct stage_task *t)
{
    (void)stage;
    return !t->is_due || !state_values_exist(STATE_OF(t), ~t->ignored_shards);
}

const struct stage_ops stage_snapshots = {
    .name = "snapshots", .state_owner = state_owner, .run = run, .is_idle = is_idle};
