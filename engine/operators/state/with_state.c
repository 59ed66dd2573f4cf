/*
 * map_with_state: the function is called for each record, and for timers and timeouts that are due.
 * Other keys of the store are not read. in_time_order is the same without a function or a state.
 * In place of the calls, join_latest has latest.h, and drop_duplicates has duplicates.h.
 * with_state.h lets other rooms run this stage.
 *
 *     shuffles of all workers ─► held.h, in the order of time ─┐
 *     keys with a due timer ───────────────────────────────────┴─by key─► calls.h ─► state delta
 *                                             states, looked up in key order ┘
 *
 * state_value.h has what is stored for a key. Its deadline is that of its first timer.
 *
 * When the input ends, an operator in the order of time runs twice. The first pass runs all held
 * records, and hands on each key that has timers left. The second pass runs these keys up to the
 * latest timer of all shards.
 */
#include "operators/state/with_state.h"

#include <string.h>

#include "base/check.h"
#include "base/hash.h"
#include "base/log.h"
#include "operators/state/call_forms.h"
#include "operators/state/duplicates.h"
#include "operators/state/latest.h"
#include "operators/state/snapshots.h"
#include "pipeline/data/cell.h"
#include "pipeline/script/dead_letter.h"
#include "pipeline/stage/migration.h"
#include "pipeline/stage/shard.h"
#include "pipeline/stage/state_scan.h"
#include "pipeline/stage/types/state_values.h"
#include "pipeline/state/value_version.h"

#define RECORDS_MAX     LIMIT_CHUNK_RECORDS_MAX /* collected at once, like the next two */
#define KEYS_MAX        STAGE_CHUNK_GROUPS_MAX
#define BYTES_WANTED    (64 * KIB) /* of records, which then stay in the processor's cache */
#define VALUE_BYTES_MAX (LIMIT_STATE_VALUE_BYTES_MAX + TIMERS_NAMED_BYTES_MAX + KIB)
#define SMALL_BYTES     KIB /* only a smaller state is written again just to note a later record */

/* The only timer of a key of drop_duplicates removes it. */
static const struct value_type type_of_duplicates = {.indexed_at = sizeof(uint64_t),
                                                     .goes_unseen = true};

/* What the stage knows of a key, beside its struct call_key. */
struct stored_key {
    bool is_loaded;
    bool is_changed;         /* its state differs from the stored state */
    struct stored_value old; /* in the second pass: what the first has handed on */
};

struct with_state {
    struct stage_chunk *c;
    struct calls calls;
    struct latest latest;
    struct duplicates duplicates;
    struct state_values values;
    bool joins_latest;
    bool drops_duplicates;
    bool has_values;  /* else the stage only sorts */
    bool is_sorted;   /* records come through held.h */
    bool has_spilled; /* some new records are on disk */
    bool hands_on;    /* this is the first of two passes */

    /* The keys that were collected. */
    struct call_key *keys;
    struct stored_key *stored;
    uint32_t key_count;
    struct call_record *records;
    uint32_t record_count;
    size_t borrowed_bytes; /* of the records that are not in the arena */
    struct arena arena;

    struct buffer last_key;   /* whose records go on among the next keys */
    struct buffer last_state; /* of a key whose calls go on in the next round */
    struct buffer value;
    bool *initial_seen; /* by index in task->initial */
    uint32_t shown_by;  /* the stage that gives all states, or SNAPSHOTS_NONE */
};

/* --- the rules of an epoch --- */

static bool is_by_time(const struct graph_stage *stage)
{
    return settings_flag(&stage->settings, "is_by_time");
}

static bool drops_duplicates(const struct graph_stage *stage)
{
    return settings_flag(&stage->settings, "drops_duplicates");
}

static const struct value_type *type_of(const struct graph_stage *stage)
{
    return drops_duplicates(stage) ? &type_of_duplicates : &state_value_type;
}

/*
 * Returns the time before which timers and timeouts are due. A key times out after its deadline. A
 * timer is due at its time, but in the order of time only when no more records of that time can
 * come.
 */
static uint64_t due_of(const struct graph_stage *stage, const struct stage_task *t)
{
    bool is_end = t->watermark_ms == WATERMARK_END;
    if (is_by_time(stage)) {
        return not_negative(is_end ? t->largest_ms : t->watermark_ms);
    }
    if (!settings_flag(&stage->settings, "has_timers")) {
        return (uint64_t)stage_expiry_ms(t);
    }
    int64_t clock_ms = drops_duplicates(stage) ? stage_expiry_ms(t) : stage_timers_ms(t);
    int64_t now_ms = stage->event_count > 0 ? t->watermark_ms : clock_ms;
    return now_ms < 0 ? 0 : (uint64_t)now_ms + 1;
}

/* Timers that only free a state wait for records to move the watermark, not for the clock. */
uint64_t with_state_timers_due(const struct graph_stage *stage, const struct stage_task *t)
{
    uint64_t due_ms = due_of(stage, t);
    uint64_t kept_ms = settings_count_or_zero(&stage->settings, "takes_late_ms");
    uint64_t earned_ms = not_negative(t->earned_ms);
    earned_ms -= earned_ms < kept_ms ? earned_ms : kept_ms;
    bool waits =
        is_by_time(stage) && settings_flag(&stage->settings, "only_frees") && !t->is_second_pass;
    return waits && earned_ms < due_ms ? earned_ms : due_ms;
}

static struct call_rules rules_of(const struct stage_chunk *c)
{
    const struct stage_task *t = c->task;
    struct call_rules r = {
        .is_by_time = is_by_time(c->stage),
        .has_timers = settings_flag(&c->stage->settings, "has_timers"),
        .checks_order = settings_flag(&c->stage->settings, "checks_order"),
        .has_event_time = c->stage->event_count > 0,
        .timeout_ms = settings_count_or_zero(&c->stage->settings, "timeout_ms"),
        .only_frees = settings_flag(&c->stage->settings, "only_frees"),
        .due_ms = with_state_timers_due(c->stage, t),
        .earliest_ms = not_negative(t->before_ms),
        .offset_ms = c->stage->event_count > 0 ? 0 : t->clock_offset_ms,
        .lead_ms = c->stage->event_count > 0 ? 0 : (uint64_t)c->h->epoch.lead_ms,
        .has_one_clock = settings_flag(&c->stage->settings, "has_one_clock"),
    };
    r.now_ms = r.is_by_time ? r.due_ms : (uint64_t)t->clock_ms;
    /* Scripts of the first edition see the batch time, so a later time has not passed for them. */
    uint64_t seen_ms = not_negative(c->h->epoch.time_ms - r.offset_ms) + 1;
    r.again_ms = !r.has_event_time && !r.has_one_clock && seen_ms < r.due_ms ? seen_ms : r.due_ms;
    return r;
}

static bool uses_time(const struct graph_stage *stage)
{
    return settings_flag(&stage->settings, "has_timers") ||
           settings_count_or_zero(&stage->settings, "timeout_ms") > 0;
}

/* --- reading states --- */

static int read_value(const struct with_state *w, uint32_t i, struct slice bytes, struct error *e)
{
    struct call_key *k = &w->keys[i];
    struct state_value value;
    int rc = state_value_read(bytes, &value, e);
    rc = rc == 0 ? stage_chunk_take_version(w->c, &value.state, &k->old_version, e) : rc;
    k->state = cell_of_msgpack(value.state);
    k->times = value.times;
    return rc;
}

/* Read the key's initial state, if the operator is new and has one. */
static void read_initial(struct with_state *w, uint32_t i)
{
    const struct stage_task *t = w->c->task;
    const struct stage_initial *initial = state_initial_find(t, w->keys[i].key);
    if (initial != NULL) {
        w->keys[i].state = cell_of_msgpack((struct slice){initial->value, initial->value_size});
        w->keys[i].old_version = t->version_before;
        w->stored[i].is_changed = true;
        w->initial_seen[initial - t->initial] = true;
    }
}

static int load(struct with_state *w, struct error *e)
{
    uint32_t first = w->stored[0].is_loaded ? 1 : 0;
    uint32_t count = w->has_values && !w->c->task->is_second_pass ? w->key_count - first : 0;
    for (uint32_t i = 0; i < count; i++) {
        state_values_want(&w->values, w->keys[first + i].key);
    }
    int rc = count > 0 ? state_values_look_up(&w->values, e) : 0;
    for (uint32_t i = first; i < w->key_count && rc == 0; i++) {
        struct stored_key *s = &w->stored[i];
        s->is_loaded = true;
        s->old = count > 0 ? state_values_found(&w->values, i - first) : s->old;
        if (s->old.exists) {
            rc = read_value(w, i, s->old.bytes, e);
        } else {
            read_initial(w, i);
        }
    }
    return rc;
}

/* --- writing states --- */

static struct buffer *pack_value(struct with_state *w, const struct call_key *k)
{
    buffer_clear(&w->value);
    state_value_begin(&k->times, k->earliest_ms, &w->value);
    stage_chunk_add_version(w->c, &w->value, k->old_version);
    bool is_value = cell_add_msgpack(&k->state, &w->value);
    check(is_value && !w->value.failed);
    return &w->value;
}

static uint64_t deadline_of(const struct call_key *k)
{
    return k->earliest_ms == 0 ? NO_DEADLINE : k->earliest_ms;
}

/* Write a key without a deadline, and give it to the second pass. */
static int hand_on(struct with_state *w, const struct call_key *k, const struct stored_value *old,
                   struct error *e)
{
    struct host_second_pass *second = &w->c->h->stages[w->c->task->stage].second_pass;
    state_values_put(&w->values, k->key, old, pack_value(w, k), NO_DEADLINE);
    struct mill_cell value = cell_bytes(MILL_PACKED, buffer_slice(&w->value));
    int rc = shuffle_add(&second->shuffle, k->key, &value, 0);
    if (rc == MILL_ELIMIT) {
        log_warn("%s: a state and its timers are larger than 16 MiB, so these timers wait for the "
                 "next run; keep less for one key",
                 dead_letter_label(w->c->h, w->c->stage->operator_id));
        state_values_put(&w->values, k->key, old, &w->value, deadline_of(k));
        return 0;
    }
    if (rc != 0) {
        *e = second->shuffle.error;
    }
    int64_t until_ms = (int64_t)k->latest_ms + 1;
    second->until_ms = until_ms > second->until_ms ? until_ms : second->until_ms;
    return rc;
}

/* Tell state_snapshots what the key's state is now. */
static int show(const struct with_state *w, const struct call_key *k, struct error *e)
{
    struct snapshot_change change = {k->key, k->state, k->old_version, w->c->task->is_second_pass};
    return w->shown_by == SNAPSHOTS_NONE ? 0 : snapshots_tell(w->c->h, w->shown_by, &change, e);
}

static bool must_put(const struct with_state *w, const struct call_key *k,
                     const struct stored_key *s)
{
    bool has_timers = w->calls.rules.has_timers || w->calls.rules.timeout_ms > 0;
    bool is_small = !cell_has_bytes(&k->state) || k->state.len < SMALL_BYTES;
    if (s->is_changed || (has_timers && k->has_new_timers) || (k->has_later_record && is_small)) {
        return true;
    }
    /* Timers of an earlier script stay in the store until the state changes. */
    bool is_as_before = !has_timers && k->earliest_ms == 0 &&
                        !(s->old.is_in_slice && w->c->task->migration.max > 0);
    return !is_as_before && state_values_must_put(&w->values, &s->old, deadline_of(k));
}

/* Write or remove a key after its last call. */
static int write_key(struct with_state *w, const struct call_key *k, const struct stored_key *s,
                     struct error *e)
{
    int rc = 0;
    if (k->state.kind == MILL_EMPTY) {
        state_values_remove(&w->values, k->key, &s->old);
    } else if (w->hands_on && k->latest_ms > 0) {
        rc = hand_on(w, k, &s->old, e);
    } else if (must_put(w, k, s)) {
        state_values_put(&w->values, k->key, &s->old, pack_value(w, k), deadline_of(k));
    }
    return rc == 0 && s->is_changed ? show(w, k, e) : rc;
}

/* Take the state that the key's calls left in this round. @return whether the state changed */
static bool take_state(const struct with_state *w, struct call_key *k)
{
    const struct mill_group *groups = &w->c->h->chunk.groups[k->group];
    bool is_changed = k->has_new_state;
    for (const struct mill_group *g = groups; g < groups + k->group_count; g++) {
        if ((g->changed & (GROUP_CHANGED | GROUP_INITIAL)) != 0) {
            k->state = (g->changed & GROUP_CHANGED) != 0 ? g->after : g->state;
            k->old_version = 0;
            is_changed = true;
        }
    }
    return is_changed;
}

/* Copy the state, which must outlive the memory of the round and of the lookup. */
static void keep_state(struct with_state *w, struct call_key *k)
{
    if (w->calls.machine != NULL && w->calls.is_open) {
        w->calls.machine->ops->keep(w->calls.machine);
        k->state = (struct mill_cell){.kind = MILL_EMPTY};
        return;
    }
    buffer_clear(&w->value);
    (void)cell_add_msgpack(&k->state, &w->value);
    struct buffer kept = w->value;
    w->value = w->last_state;
    w->last_state = kept;
    k->state = cell_of_msgpack(buffer_slice(&kept));
}

/* @return 1: the keys have more calls; 0; or an error */
static int run_round(struct with_state *w, struct error *e)
{
    uint32_t i = w->calls.key;
    int rc = calls_run_round(&w->calls, e);
    for (; i <= w->calls.key && i < w->key_count && rc == 0; i++) {
        w->stored[i].is_changed = take_state(w, &w->keys[i]) || w->stored[i].is_changed;
        if (i < w->calls.key) {
            rc = write_key(w, &w->keys[i], &w->stored[i], e);
        } else {
            keep_state(w, &w->keys[i]);
        }
    }
    bool is_full = w->c->group_count == STAGE_CHUNK_GROUPS_MAX;
    stage_chunk_clear(w->c);
    return rc == 0 && is_full ? 1 : rc;
}

static int run_calls(struct with_state *w, struct error *e)
{
    calls_take(&w->calls, w->keys, w->key_count, w->records);
    int rc = 1;
    while (rc == 1) {
        rc = run_round(w, e);
    }
    return rc;
}

static int run_latest(struct with_state *w, struct error *e)
{
    int rc = 0;
    for (uint32_t i = 0; i < w->key_count && rc == 0; i++) {
        struct call_key *k = &w->keys[i];
        rc = latest_run(&w->latest, k, w->records, e);
        w->stored[i].is_changed = k->has_new_state;
        rc = rc == 0 && k->is_complete ? write_key(w, k, &w->stored[i], e) : rc;
    }
    return rc == 0 ? stage_chunk_flush(w->c, e) : rc;
}

/* A new key is offered even in a small state: it is seldom read again. A key that was taken, and
 * has not changed, goes by itself. */
static int write_duplicate(struct with_state *w, const struct call_key *k,
                           const struct stored_key *s, struct error *e)
{
    bool is_done = s->old.exists
                       ? s->old.is_in_slice && !s->is_changed
                       : k->earliest_ms != 0 &&
                             state_values_offer(&w->values, k->key, &s->old,
                                                buffer_slice(pack_value(w, k)), k->earliest_ms);
    return is_done ? 0 : write_key(w, k, s, e);
}

static int run_duplicates(struct with_state *w, struct error *e)
{
    int rc = 0;
    for (uint32_t i = 0; i < w->key_count && rc == 0; i++) {
        struct call_key *k = &w->keys[i];
        rc = duplicates_run(&w->duplicates, k, w->records, e);
        w->stored[i].is_changed = w->stored[i].is_changed || k->has_new_state;
        rc = rc == 0 && k->is_complete ? write_duplicate(w, k, &w->stored[i], e) : rc;
    }
    return rc == 0 ? stage_chunk_flush(w->c, e) : rc;
}

static int run_keys(struct with_state *w, struct error *e)
{
    return w->joins_latest       ? run_latest(w, e)
           : w->drops_duplicates ? run_duplicates(w, e)
                                 : run_calls(w, e);
}

/* --- collecting --- */

static struct call_key *add_key(struct with_state *w, struct slice key)
{
    w->stored[w->key_count] = (struct stored_key){.is_loaded = false};
    w->keys[w->key_count] = (struct call_key){
        .key = {arena_copy(&w->arena, key.data, key.size), key.size},
        .first = w->record_count,
        .is_complete = true,
    };
    return &w->keys[w->key_count++];
}

/*
 * Run the collected keys.
 * @param goes_on  the last key has more records, and becomes the first key
 */
static int flush(struct with_state *w, bool goes_on, struct error *e)
{
    if (w->key_count == 0) {
        return 0;
    }
    uint32_t last = w->key_count - 1;
    w->keys[last].is_complete = !goes_on;
    int rc = load(w, e);
    rc = rc == 0 ? run_keys(w, e) : rc;
    struct call_key k = w->keys[last];
    struct stored_key stored = w->stored[last];
    buffer_clear(&w->last_key);
    int copied = buffer_append(&w->last_key, k.key.data, k.key.size);
    check(copied == 0);
    arena_reset(&w->arena);
    w->key_count = 0;
    w->record_count = 0;
    w->borrowed_bytes = 0;
    if (goes_on) {
        struct call_key *first = add_key(w, buffer_slice(&w->last_key));
        first->state = k.state;
        first->old_version = k.old_version;
        first->times = k.times;
        first->times.named = (struct slice){"", 0}; /* struct calls has the named timers */
        w->stored[0] = stored;
    }
    return rc;
}

static void add_record(struct with_state *w, const struct shuffle_entry *entry)
{
    const struct call_rules *rules = &w->calls.rules;
    struct call_record *r = &w->records[w->record_count++];
    *r = (struct call_record){entry->cell,
                              rules->now_ms,
                              entry->input,
                              entry->parsed_size,
                              {entry->order, entry->position}};
    if (w->is_sorted) {
        r->time_ms = entry->order;
        r->from.order = stage_chunk_order_at(w->c, r->time_ms);
    } else if (rules->has_event_time) {
        r->value = held_take_time(entry, rules->earliest_ms, &r->time_ms);
    }
    if (cell_has_bytes(&r->value) && (w->has_spilled || w->values.marks.run_count > 0)) {
        r->value.ptr =
            arena_copy(&w->arena, r->value.ptr - r->parsed_size, r->value.len + r->parsed_size) +
            r->parsed_size;
    } else if (cell_has_bytes(&r->value)) {
        w->borrowed_bytes += sizeof *entry + sizeof *r + r->parsed_size + r->value.len;
    }
    w->keys[w->key_count - 1].count++;
}

static int add_entry(void *context, const struct shuffle_entry *entry, struct error *e)
{
    struct with_state *w = context;
    struct slice key = {entry->key, entry->key_size};
    bool is_same = w->key_count > 0 && slice_equal(w->keys[w->key_count - 1].key, key);
    if (is_same && shard_is_mark(entry)) {
        return 0;
    }
    bool is_full = w->record_count == RECORDS_MAX ||
                   w->arena.bytes + w->borrowed_bytes >= BYTES_WANTED ||
                   (!is_same && w->key_count >= w->values.lookup.wanted);
    int rc = is_full ? flush(w, is_same, e) : 0;
    if (!is_same) {
        add_key(w, key);
    }
    if (w->c->task->is_second_pass) {
        const char *value = arena_copy(&w->arena, entry->cell.ptr, entry->cell.len);
        w->stored[w->key_count - 1].old =
            (struct stored_value){{value, entry->cell.len}, .exists = true};
    } else if (!shard_is_mark(entry)) {
        add_record(w, entry);
    }
    return rc;
}

static int run_entries(void *context, struct merge *m, struct error *e)
{
    struct with_state *w = context;
    const struct shuffle_entry *entry = NULL;
    int rc = 0;
    while (rc == 0 && (rc = merge_next(m, &entry, e)) == 1) {
        rc = add_entry(w, entry, e);
    }
    return rc == 0 ? flush(w, false, e) : rc;
}

/* --- a shard --- */

/* Store the initial states of keys without records. In the order of time, their timeout begins with
 * their first record: the first watermark would depend on the size of batches. */
static int keep_initials(struct with_state *w, struct error *e)
{
    const struct stage_task *t = w->c->task;
    const struct call_rules *r = &w->calls.rules;
    int rc = 0;
    for (uint32_t n = 0; n < t->initial_count && rc == 0; n++) {
        const struct stage_initial *i = &t->initial[n];
        if (w->initial_seen[n] || shard_of_group(i->key_group) != t->shard) {
            continue;
        }
        uint64_t deadline_ms = r->timeout_ms > 0 && !r->is_by_time ? r->now_ms + r->timeout_ms : 0;
        struct call_key k = {
            .key = {i->key, i->key_size},
            .state = cell_of_msgpack((struct slice){i->value, i->value_size}),
            .old_version = t->version_before,
            .times.deadline_ms = deadline_ms,
            .times.kind = DEADLINE_OF_TIMEOUT,
            .earliest_ms = deadline_ms,
        };
        rc = write_key(w, &k, &(struct stored_key){.is_changed = true}, e);
    }
    arena_reset(&w->c->h->arena);
    return rc;
}

/* Mark a stored key for a call if its state has another version than the script's. */
static int add_migrating(void *context, const struct key_item *item, struct error *e)
{
    struct with_state *w = context;
    struct state_value value;
    int rc = state_value_read(item->value, &value, e);
    bool is_old = rc == 0 && value_version_take(&value.state) != w->c->stage->version;
    return is_old ? shard_mark(&w->values.marks, item->key, e) : rc;
}

/* Whether any shard has had a record since the input last ended. If not, timers keep waiting. */
static bool has_new_input(const struct stage_task *t)
{
    for (uint32_t i = 0; i < t->worker_count; i++) {
        if (t->shuffles[i]->count > 0 || t->shuffles[i]->run_count > 0) {
            return true;
        }
    }
    return held_has_note(t, SHARDS_ALL);
}

/* After a reload to the order of arrival, all records that are still held are due. */
struct held_release with_state_release(const struct graph_stage *stage, const struct stage_task *t)
{
    bool is_last = !is_by_time(stage) || t->watermark_ms == WATERMARK_END;
    return (struct held_release){
        .until_ms = is_last ? UINT64_MAX : due_of(stage, t),
        .untimed_ms = stage->event_count > 0 ? not_negative(t->before_ms) : (uint64_t)t->clock_ms,
        .has_times = stage->event_count > 0,
        .is_last = is_last,
        .ignores_new = t->tries_held,
    };
}

static int release(struct with_state *w, struct error *e)
{
    struct held_release r = with_state_release(w->c->stage, w->c->task);
    r.own = &w->values.marks;
    r.take = add_entry;
    r.context = w;
    int rc = held_release(w->c, &r, e);
    return rc == 0 ? flush(w, false, e) : rc;
}

static int run_first_pass(struct with_state *w, struct error *e)
{
    const struct stage_task *t = w->c->task;
    w->is_sorted = w->calls.rules.is_by_time || held_has_note(t, 1u << t->shard);
    w->hands_on = t->watermark_ms == WATERMARK_END &&
                  settings_flag(&w->c->stage->settings, "ends_with_timers") && has_new_input(t);
    uint64_t due_ms = w->hands_on ? UINT64_MAX : uses_time(w->c->stage) ? w->calls.rules.due_ms : 0;
    struct migration migration;
    int rc = migration_begin(&migration, w->c, add_migrating, w, e);
    rc = rc == 0 ? state_values_begin(&w->values, due_ms, NULL, e) : rc;
    if (rc == 0) {
        rc = w->is_sorted ? release(w, e) : shard_read(t, &w->values.marks, run_entries, w, e);
    }
    rc = rc == 0 ? keep_initials(w, e) : rc;
    rc = rc == 0 ? state_values_end(&w->values, e) : rc;
    migration_end(&migration);
    return rc;
}

static void report(const struct with_state *w)
{
    const struct stage_task *t = w->c->task;
    uint64_t own_ms = w->joins_latest       ? w->latest.reached_ms
                      : w->drops_duplicates ? w->duplicates.reached_ms
                                            : w->calls.reached_ms;
    stage_chunk_reach(w->c, t->is_second_pass ? t->watermark_ms : (int64_t)own_ms);
    w->c->h->counts.heads[t->stage].out_of_order += w->calls.cursor.out_of_order;
    if (w->calls.cursor.out_of_order > 0) {
        stage_chunk_warn(
            w->c, "order",
            "a key's records arrived out of time order, and the function got them in "
            "that order; add { order = \"time\" } to sort them, or { order = \"arrival\" "
            "} if the order does not matter");
    }
}

int with_state_run(struct stage_chunk *c, struct call_machine *machine, struct error *e)
{
    if (!c->task->is_due) {
        return 0; /* like all stages after a window, timers wait for that window's results */
    }
    struct call_rules rules = rules_of(c);
    struct with_state w = {
        .c = c,
        .joins_latest = settings_flag(&c->stage->settings, "joins_latest"),
        .drops_duplicates = drops_duplicates(c->stage),
        .has_spilled = shard_has_spilled(c->task),
        .has_values = stage_ops_of(c->stage)->has_values,
        .keys = memory_alloc(KEYS_MAX * sizeof *w.keys),
        .stored = memory_alloc(KEYS_MAX * sizeof *w.stored),
        .records = memory_alloc(RECORDS_MAX * sizeof *w.records),
        .last_key.max = LIMIT_KEY_BYTES_MAX + KIB,
        .last_state.max = VALUE_BYTES_MAX,
        .value.max = VALUE_BYTES_MAX,
        .initial_seen = memory_zero(c->task->initial_count + 1, sizeof *w.initial_seen),
        .shown_by = c->task->worker_count == 0 ? SNAPSHOTS_NONE /* stage_run: only initials */
                                               : snapshots_of(c->h->graph, c->task->stage),
    };
    if (w.joins_latest) {
        latest_watch(c);
    }
    calls_init(&w.calls, c, &rules, machine);
    latest_init(&w.latest, c, &rules);
    duplicates_init(&w.duplicates, c, &rules);
    state_values_init(&w.values, c, type_of(c->stage), KEYS_MAX);
    int rc = c->task->is_second_pass ? shard_read(c->task, NULL, run_entries, &w, e)
                                     : run_first_pass(&w, e);
    report(&w);
    arena_deinit(&w.arena);
    state_values_deinit(&w.values);
    latest_deinit(&w.latest);
    calls_deinit(&w.calls);
    buffer_deinit(&w.last_key);
    buffer_deinit(&w.last_state);
    buffer_deinit(&w.value);
    memory_free(w.keys);
    memory_free(w.stored);
    memory_free(w.records);
    memory_free(w.initial_seen);
    return rc;
}

static int run(struct stage_chunk *c, struct error *e)
{
    return with_state_run(c, NULL, e);
}

/* --- without records --- */

static bool has_due_timers(const struct graph_stage *stage, const struct stage_task *t,
                           uint64_t due_ms)
{
    return uses_time(stage) && state_values_are_due(t, type_of(stage), due_ms, NULL);
}

bool with_state_is_idle(const struct graph_stage *stage, const struct stage_task *t)
{
    if (!t->is_due) {
        return true;
    }
    uint64_t due_ms = due_of(stage, t);
    bool has_held =
        is_by_time(stage) ? held_has_due(t, due_ms) : held_has_note(t, ~t->ignored_shards);
    return !has_held && !has_due_timers(stage, t, with_state_timers_due(stage, t));
}

static bool has_expired(const struct graph_stage *stage, const struct stage_task *t)
{
    bool is_by_event = is_by_time(stage) ||
                       (stage->event_count > 0 && settings_flag(&stage->settings, "has_timers"));
    return !is_by_event && has_due_timers(stage, t, due_of(stage, t));
}

const struct stage_ops stage_with_state = {
    .name = "with_state",
    .form_of = call_forms_of_with_state,
    .has_values = true,
    .run = run,
    .is_idle = with_state_is_idle,
    .waits_for_end = held_waits_for_end,
    .has_expired = has_expired,
    .count_held = held_count,
    .holds_before = held_has_due,
};

const struct stage_ops stage_time_order = {
    .name = "time_order",
    .form_of = call_forms_of_time_order,
    .run = run,
    .is_idle = with_state_is_idle,
    .waits_for_end = held_waits_for_end,
    .count_held = held_count,
    .holds_before = held_has_due,
};
