/*
 * map_with_state: the function is called for each record, and for keys that time out or whose timer
 * is due. Other keys of the store are not read.
 *
 *     shuffles of all workers ───┐
 *     deadlines that have passed ┴─merge─► a group for each record ─► segments ─► state delta
 *                                     states, looked up in key order ┘
 *
 * The store has for a key: deadline u64 and indexed u64 (ms; 0: none), then the state as msgpack,
 * with its version (state/value_version.h).
 * The key's entry by time (state/keys.h) is at `indexed`. It moves only when that time has come, so
 * a key that is touched in every epoch writes one entry per timeout. An entry at another time than
 * `indexed` is a leftover, and is removed when it is met.
 *
 * Instead of a timeout, a key can have a timer: a deadline that the function sets (wake_at). It is
 * due by event time. Each key of the chunk ends with a group for the timer that its records left.
 */
#include <string.h>

#include "base/check.h"
#include "base/hash.h"
#include "data/cell.h"
#include "flow/merge.h"
#include "stage/migration.h"
#include "stage/shard.h"
#include "stage/snapshots.h"
#include "stage/stage_chunk.h"
#include "stage/state_lookup.h"
#include "stage/state_scan.h"
#include "state/keys.h"
#include "state/value_version.h"

#define EXPIRED_BYTES_MAX  (4 * MIB) /* in memory; more goes to disk */
#define VALUE_HEADER_BYTES WITH_STATE_HEADER_BYTES
#define TIMER_MAX          ((uint64_t)1 << 52) /* exact as a double; the year 144000 */
#define STORED_KEY         "a key of map_with_state"

/* A key of the chunk. Its groups are those from `group` to the next key's. */
struct with_key {
    uint32_t group;
    bool is_carried;   /* the chunk before had its first records */
    bool exists;       /* the store has it, or the chunk before has written it */
    uint64_t deadline; /* as it is stored */
    uint64_t indexed;
    uint16_t old_version; /* of the state, if it is not the script's; else 0 */
};

struct with_state {
    struct stage_chunk *c;
    uint64_t now_ms; /* deadlines before it have passed */
    uint64_t timeout_ms;
    bool has_timers;
    struct mill_shuffle expired;
    struct with_key *keys; /* of the chunk */
    uint32_t key_count;
    struct state_lookup lookup; /* by key */
    struct buffer key;          /* whose records are being added */
    bool in_key;
    uint32_t records;     /* of that key so far, in all chunks */
    struct with_key left; /* the last key of the chunk before, and its state */
    struct buffer left_value;
    bool *initial_seen; /* by place in task->initial */
    uint32_t shown_by;  /* the stage that gives all states, or SNAPSHOTS_NONE */
    struct migration migration;
};

/* --- keys and values of the store --- */

/* Its state may have another format. */
static int add_migrating(void *context, struct slice entry, struct slice value, struct error *e)
{
    struct with_state *w = context;
    struct slice state = {value.data + VALUE_HEADER_BYTES, value.size - VALUE_HEADER_BYTES};
    bool is_old =
        value.size <= VALUE_HEADER_BYTES || value_version_take(&state) != w->c->stage->version;
    return is_old ? shard_mark(&w->expired, entry, STATE_KEY_HEADER_BYTES, STORED_KEY, e) : 0;
}

/* --- states of a chunk --- */

static int read_value(const struct with_state *w, struct with_key *k, struct mill_group *g,
                      struct slice value, struct error *e)
{
    if (value.size <= VALUE_HEADER_BYTES) {
        return error_set(e, MILL_ECORRUPT, "a state of map_with_state is damaged");
    }
    k->exists = true;
    k->deadline = bytes_get_u64(value.data);
    k->indexed = bytes_get_u64(value.data + 8);
    struct slice state = {value.data + VALUE_HEADER_BYTES, value.size - VALUE_HEADER_BYTES};
    int rc = stage_chunk_take_version(w->c, &state, &k->old_version, e);
    g->state = cell_of_msgpack(state);
    return rc;
}

/* The state that a new operator starts with. */
static void read_initial(struct with_state *w, struct with_key *k, struct mill_group *g)
{
    const struct stage_task *t = w->c->task;
    const struct stage_initial *i = state_initial_find(t, stage_group_key(g));
    if (i != NULL) {
        g->state = cell_of_msgpack((struct slice){i->value, i->value_size});
        g->changed = GROUP_INITIAL;
        k->old_version = t->initial_version;
        w->initial_seen[i - t->initial] = true;
    }
}

static int load(struct with_state *w, struct error *e)
{
    struct host *h = w->c->h;
    for (uint32_t i = 0; i < w->key_count; i++) {
        w->lookup.keys[i] =
            stage_chunk_state_key(w->c, stage_group_key(&h->chunk.groups[w->keys[i].group]));
    }
    int rc = state_lookup_run(&w->lookup, w->c->task->store, w->key_count, e);
    for (uint32_t i = 0; i < w->key_count && rc == 0; i++) {
        struct with_key *k = &w->keys[i];
        struct mill_group *g = &h->chunk.groups[k->group];
        if (k->is_carried) {
            k->exists = w->left.exists;
            k->deadline = w->left.deadline;
            k->indexed = w->left.indexed;
            k->old_version = w->left.old_version;
            g->state = cell_of_msgpack(buffer_slice(&w->left_value));
        } else if (w->lookup.found[i].data != NULL) {
            rc = read_value(w, k, g, w->lookup.found[i], e);
        } else {
            read_initial(w, k, g);
        }
        g->changed |= k->old_version > 0 ? GROUP_OLD : 0;
        g->start_ms = g->end_ms = w->has_timers ? (double)k->deadline : 0;
    }
    return rc;
}

/* --- what becomes of a key --- */

static void put(struct with_state *w, struct slice key, const struct with_key *k,
                const struct mill_cell *state)
{
    struct buffer *value = &w->c->h->value;
    char head[VALUE_HEADER_BYTES];
    bytes_put_u64(head, k->deadline);
    bytes_put_u64(head + 8, k->indexed);
    buffer_clear(value);
    int rc = buffer_append(value, head, sizeof head);
    check(rc == 0);
    stage_chunk_add_version(w->c, value, k->old_version);
    bool is_value = cell_add_msgpack(state, value);
    check(is_value);
    store_batch_put(shard_changes(w->c->task), STORE_STATE, stage_chunk_state_key(w->c, key),
                    buffer_slice(value));
}

static void put_deadline(struct with_state *w, struct slice key, struct with_key *k)
{
    k->indexed = k->deadline;
    store_batch_put(shard_changes(w->c->task), STORE_STATE,
                    stage_chunk_due_key(w->c, key, k->deadline), (struct slice){"", 0});
}

/* Whether the time of the key's own entry has come. The stage may have met only a leftover. */
static bool has_come(const struct with_state *w, const struct with_key *k)
{
    return k->exists && k->indexed != 0 && k->indexed < w->now_ms;
}

/* Look at a key without records. @return whether it times out now */
static bool times_out(struct with_state *w, struct with_key *k, const struct mill_group *g)
{
    if (!has_come(w, k) || k->deadline == 0) {
        return false;
    }
    if (k->deadline < w->now_ms) { /* idle for longer than the timeout, not exactly as long */
        return true;
    }
    put_deadline(w, stage_group_key(g), k); /* it had records since then */
    put(w, stage_group_key(g), k, &g->state);
    return false;
}

static uint32_t end_of_key(const struct with_state *w, uint32_t i)
{
    return i + 1 < w->key_count ? w->keys[i + 1].group : w->c->group_count;
}

/* Leave only the keys for which the function is called. */
static void drop_others(struct with_state *w)
{
    struct mill_group *groups = w->c->h->chunk.groups;
    uint32_t group_count = 0;
    uint32_t key_count = 0;
    for (uint32_t i = 0; i < w->key_count; i++) {
        struct with_key k = w->keys[i];
        uint32_t end = end_of_key(w, i);
        if (groups[k.group].count == 0 && !times_out(w, &k, &groups[k.group])) {
            if (k.old_version == 0) {
                continue;
            }
            groups[k.group].changed |= GROUP_WAITS;
        }
        uint32_t head = group_count;
        for (uint32_t g = k.group; g < end; g++) {
            groups[group_count] = groups[g];
            groups[group_count++].head = head;
        }
        k.group = head;
        w->keys[key_count++] = k;
    }
    w->key_count = key_count;
    w->c->group_count = group_count;
}

/* The state that the key's groups left. @return whether it must be written */
static bool find_state(const struct with_state *w, struct with_key *k, uint32_t end,
                       struct mill_cell *state)
{
    const struct mill_group *groups = w->c->h->chunk.groups;
    uint32_t changed = groups[k->group].changed;
    *state = groups[k->group].state;
    k->old_version = (changed & GROUP_OLD) != 0 ? k->old_version : 0;
    for (uint32_t i = k->group; i < end; i++) {
        const struct mill_group *g = &groups[i];
        bool is_changed = (g->changed & GROUP_CHANGED) != 0;
        if (is_changed || (i > k->group && (g->changed & GROUP_INITIAL) != 0)) {
            *state = is_changed ? g->after : g->state;
            k->old_version = 0;
        }
        changed |= g->changed;
    }
    return (changed & (GROUP_CHANGED | GROUP_INITIAL)) != 0;
}

/* The key has the timer that its last group left. @return whether that changed what is stored */
static bool set_timer(struct with_state *w, struct slice key, struct with_key *k, double timer_ms)
{
    bool has_entry = k->exists && k->indexed != 0 && !has_come(w, k);
    bool is_changed = k->deadline != (uint64_t)timer_ms || (timer_ms > 0 && !has_entry);
    k->deadline = (uint64_t)timer_ms;
    if (k->deadline == 0) {
        k->indexed = 0;
    } else if (!has_entry || k->deadline < k->indexed) {
        put_deadline(w, key, k);
    }
    return is_changed;
}

/* When the input has ended, the watermark goes to the last timer that was due. */
static void note_end(const struct with_state *w, const struct mill_group *last)
{
    int64_t *end_ms = &w->c->h->stages[w->c->task->stage].window_end;
    int64_t timer_ms = last->count == 0 ? (int64_t)last->start_ms : 0;
    bool is_end = w->has_timers && w->c->task->watermark_ms == WATERMARK_END;
    *end_ms = is_end && timer_ms > *end_ms ? timer_ms : *end_ms;
}

/* Tell state_snapshots what the key's state is now. */
static int show(const struct with_state *w, struct slice key, const struct with_key *k,
                const struct mill_cell *state, struct error *e)
{
    struct snapshot_change change = {key, *state, k->old_version, w->c->groups_run + k->group};
    return w->shown_by == SNAPSHOTS_NONE ? 0 : snapshots_tell(w->c->h, w->shown_by, &change, e);
}

static int write_key(struct with_state *w, struct with_key *k, uint32_t end, struct error *e)
{
    const struct mill_group *head = &w->c->h->chunk.groups[k->group];
    struct mill_cell state;
    bool is_changed = find_state(w, k, end, &state);
    note_end(w, &head[end - k->group - 1]);
    bool is_removed =
        state.kind == MILL_EMPTY; /* so is a state that timed out, unless the function failed */
    if (is_removed) {
        if (k->exists) {
            store_batch_remove(shard_changes(w->c->task), STORE_STATE,
                               stage_chunk_state_key(w->c, stage_group_key(head)));
        }
    } else if ((head->changed & GROUP_WAITS) != 0) {
        if (is_changed) {
            put(w, stage_group_key(head), k, &state);
        }
    } else if (w->has_timers) {
        double timer_ms = head[end - k->group - 1].end_ms;
        if (set_timer(w, stage_group_key(head), k, timer_ms) || is_changed) {
            put(w, stage_group_key(head), k, &state);
        }
    } else if (w->timeout_ms > 0) {
        bool needs_entry = !k->exists || k->indexed == 0 || has_come(w, k);
        k->deadline = w->now_ms + w->timeout_ms;
        if (needs_entry) {
            put_deadline(w, stage_group_key(head), k);
        }
        put(w, stage_group_key(head), k, &state);
    } else if (is_changed) {
        k->deadline = 0;
        k->indexed = 0;
        put(w, stage_group_key(head), k, &state);
    }
    w->left = *k;
    w->left.exists = !is_removed;
    buffer_clear(&w->left_value);
    if (!is_removed) {
        (void)cell_add_msgpack(&state, &w->left_value);
    }
    return is_changed || is_removed ? show(w, stage_group_key(head), k, &state, e) : 0;
}

static int flush(struct with_state *w, struct error *e)
{
    if (w->c->group_count == 0) {
        return 0;
    }
    size_t before = store_batch_bytes(shard_changes(w->c->task));
    int rc = load(w, e);
    if (rc == 0) {
        drop_others(w);
        rc = w->c->group_count > 0 ? stage_chunk_run(w->c, e) : 0;
    }
    for (uint32_t i = 0; i < w->key_count && rc == 0; i++) {
        rc = write_key(w, &w->keys[i], end_of_key(w, i), e);
    }
    stage_chunk_clear(w->c);
    w->key_count = 0;
    return rc == 0 ? shard_check_changes(w->c->task, before, e) : rc;
}

/* --- collecting --- */

static struct with_key *add_key(struct with_state *w, bool is_carried)
{
    struct with_key *k = &w->keys[w->key_count++];
    *k = (struct with_key){.group = w->c->group_count, .is_carried = is_carried};
    return k;
}

static struct mill_group *add_group(struct with_state *w)
{
    struct mill_group *g = stage_chunk_add_group(w->c, w->key.data, (uint32_t)w->key.size);
    g->head = w->keys[w->key_count - 1].group;
    g->ordinal = w->records;
    return g;
}

/* A key without records, whose time has come, has one group without a value. */
static void end_key(struct with_state *w)
{
    if (w->in_key && (w->records == 0 || w->has_timers)) {
        add_group(w);
    }
    w->in_key = false;
}

static int begin_key(struct with_state *w, const struct shuffle_entry *entry)
{
    end_key(w);
    w->in_key = true;
    w->records = 0;
    buffer_clear(&w->key);
    return buffer_append(&w->key, entry->key, entry->key_size);
}

static bool is_same_key(const struct with_state *w, const struct shuffle_entry *entry)
{
    return w->in_key && w->key.size == entry->key_size &&
           memcmp(w->key.data, entry->key, entry->key_size) == 0;
}

static int add_entry(struct with_state *w, const struct shuffle_entry *entry, struct error *e)
{
    bool is_same = is_same_key(w, entry);
    if (is_same && shard_is_mark(entry)) {
        return 0; /* the key has records */
    }
    int rc = is_same ? 0 : begin_key(w, entry);
    bool is_full = stage_chunk_is_full(w->c) || (!is_same && w->key_count >= w->lookup.wanted) ||
                   w->c->group_count + 1 >= STAGE_CHUNK_GROUPS_MAX; /* a key may end with a group */
    if (rc == 0 && is_full) {
        rc = flush(w, e);
    }
    if (rc != 0) {
        return rc;
    }
    if (!is_same || w->key_count == 0) {
        add_key(w, is_same);
    }
    if (shard_is_mark(entry)) {
        return 0;
    }
    struct mill_group *g = add_group(w);
    stage_chunk_add_cell(w->c, &entry->cell, true);
    g->count = 1;
    w->records++;
    return 0;
}

static int run_entries(void *context, struct merge *m, struct error *e)
{
    struct with_state *w = context;
    const struct shuffle_entry *entry = NULL;
    int rc = merge_next(m, &entry, e);
    while (rc == 1) {
        rc = add_entry(w, entry, e);
        rc = rc == 0 ? merge_next(m, &entry, e) : rc;
    }
    if (rc == 0) {
        end_key(w);
        rc = flush(w, e);
    }
    return rc;
}

/* Store the initial states of keys without records. */
static int keep_initials(struct with_state *w, struct error *e)
{
    const struct stage_task *t = w->c->task;
    size_t before = store_batch_bytes(shard_changes(t));
    int rc = 0;
    for (uint32_t n = 0; n < t->initial_count && rc == 0; n++) {
        const struct stage_initial *i = &t->initial[n];
        if (w->initial_seen[n] || shard_of_group(i->key_group) != t->shard) {
            continue;
        }
        struct with_key k = {.old_version = t->initial_version};
        struct slice key = {i->key, i->key_size};
        struct mill_cell state = cell_of_msgpack((struct slice){i->value, i->value_size});
        if (w->timeout_ms > 0) {
            k.deadline = w->now_ms + w->timeout_ms;
            put_deadline(w, key, &k);
        }
        put(w, key, &k, &state);
        rc = show(w, key, &k, &state, e);
    }
    arena_reset(&w->c->h->arena);
    return rc == 0 ? shard_check_changes(t, before, e) : rc;
}

/* A timer is due at its time, and a key times out after its deadline. */
static uint64_t now_of(const struct graph_stage *stage, const struct stage_task *t)
{
    if (!settings_flag(&stage->settings, "has_timers")) {
        return (uint64_t)t->clock_ms;
    }
    int64_t now_ms = stage->event_count > 0 ? t->watermark_ms : t->clock_ms;
    return now_ms < 0 ? 0 : now_ms == WATERMARK_END ? TIMER_MAX : (uint64_t)now_ms + 1;
}

static int run(struct stage_chunk *c, struct error *e)
{
    if (!c->task->is_due) {
        return 0; /* timers wait for the results of the window before, as all that follows does */
    }
    struct with_state w = {
        .c = c,
        .now_ms = now_of(c->stage, c->task),
        .has_timers = settings_flag(&c->stage->settings, "has_timers"),
        .timeout_ms = settings_count(&c->stage->settings, "timeout_ms"),
        .keys = memory_alloc((STAGE_CHUNK_GROUPS_MAX + 1) * sizeof *w.keys),
        .initial_seen = memory_zero(c->task->initial_count + 1, sizeof *w.initial_seen),
        .shown_by = c->task->worker_count == 0 ? SNAPSHOTS_NONE /* stage_run: only initials */
                                               : snapshots_of(c->h->graph, c->task->stage),
    };
    state_lookup_init(&w.lookup, STAGE_CHUNK_GROUPS_MAX);
    buffer_init(&w.key, LIMIT_KEY_BYTES_MAX + 64);
    buffer_init(&w.left_value, LIMIT_STATE_VALUE_BYTES_MAX + 64);
    shuffle_init(&w.expired, c->h->options.spill_folder, EXPIRED_BYTES_MAX);
    c->h->input.due_ms = (double)w.now_ms - 1;
    int rc = migration_begin(&w.migration, c, add_migrating, &w, e);
    if (rc == 0 && (w.timeout_ms > 0 || w.has_timers)) {
        rc = shard_mark_due(c->task, w.now_ms, &w.expired, STORED_KEY, e);
    }
    rc = rc == 0 ? shard_read(c->task, &w.expired, run_entries, &w, e) : rc;
    rc = rc == 0 ? keep_initials(&w, e) : rc;
    migration_end(&w.migration);
    shuffle_deinit(&w.expired);
    state_lookup_deinit(&w.lookup);
    buffer_deinit(&w.key);
    buffer_deinit(&w.left_value);
    memory_free(w.keys);
    memory_free(w.initial_seen);
    return rc;
}

static bool is_idle(const struct graph_stage *stage, const struct stage_task *t)
{
    return !t->is_due || !shard_has_due(t, now_of(stage, t));
}

const struct stage_ops stage_with_state = {
    .name = "with_state", .has_values = true, .value_header = 16, .run = run, .is_idle = is_idle};
