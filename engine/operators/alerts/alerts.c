/*
 * alert: C runs each key's state machine (alert_key.h). Lua only judges values, and gets the
 * rows. Without functions, no value becomes a Lua value unless it is in a row.
 *
 *     shuffles ─► held.h, with event time ─┐
 *     keys whose time has come ────────────┼─by key─► verdicts ─► alert_key.h ─► rows
 *     keys that wake; all, after a change ─┘          (a loop)         └─► state delta
 *
 * A value for which a function fails (alert_judge.h) is just left out.
 *
 * The keys of the option `keys` (alert_roster.h) are read only after a change. Each gets a state
 * then, and keeps it while it is listed.
 */
#include <string.h>

#include "base/check.h"
#include "base/min_max.h"
#include "operators/alerts/alert_basis.h"
#include "operators/alerts/alert_form.h"
#include "operators/alerts/alert_judge.h"
#include "operators/alerts/alert_question.h"
#include "operators/alerts/alert_roster.h"
#include "operators/alerts/alert_store.h"
#include "operators/alerts/alert_time.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/msgpack.h"
#include "pipeline/script/dead_letter.h"
#include "pipeline/stage/held.h"
#include "pipeline/stage/shard.h"
#include "pipeline/stage/state_scan.h"

#define KEYS_MAX     STAGE_CHUNK_GROUPS_MAX /* collected at once, like the next two */
#define RECORDS_MAX  STAGE_CHUNK_GROUPS_MAX
#define BYTES_WANTED MIB
#define FIRST_ROW    ((uint32_t)1 << 31) /* ordinal of a key's first row; verdicts count from 0 */

struct record {
    struct alert_sample sample;
    uint64_t time_ms;
};

struct watched {
    struct slice key;
    uint32_t first; /* index of its first record */
    uint32_t count;
    bool goes_on;                   /* the key had records in the previous flush */
    bool has_records;               /* in this epoch */
    struct stored_value stored;     /* without its bytes if the key goes on */
    struct alert_standing standing; /* in the store */
    struct alert_state state;
    uint32_t verdicts; /* count in this epoch, like `rows` */
    uint32_t rows;
};

struct alerts {
    struct stage_chunk *c;
    struct alert_rules rules;
    struct alert_moment at;
    bool has_states; /* in the store */
    bool is_changed; /* all keys are judged again */
    struct alert_note note;
    bool has_roster;
    struct alert_roster roster; /* with is_changed */
    uint64_t listed_ms;         /* from when keys without a time of their own are awaited */
    struct state_values values;
    uint64_t reached_ms; /* the least watermark that agrees with what has happened */

    /* What was collected. */
    struct watched *keys;
    uint32_t key_count;
    struct record *records;
    uint32_t record_count;
    struct arena arena;

    struct alert_judge judge;
    struct buffer value;
    struct buffer carried_key; /* of a key whose records continue after a flush */
    struct buffer carried_state;
};

/* The last changing row of a key has gone. */
static bool is_withdrawal(const struct record *r)
{
    return r->sample.value.size == 0;
}

/* --- verdicts --- */

/* Queue a sample for its verdict. */
static int ask(struct alerts *a, struct watched *w, struct alert_sample *s, struct error *e)
{
    const struct alert_key *k = &w->state.key;
    struct alert_asking who = {w->key, w->verdicts++, k->is_awaited && s == &k->latest};
    return alert_judge_ask(&a->judge, &who, s, e);
}

/* For the few samples that are not known in advance. */
static int ask_now(struct alerts *a, struct watched *w, struct alert_sample *s, struct error *e)
{
    int rc = stage_chunk_flush(a->c, e);
    rc = rc == 0 ? ask(a, w, s, e) : rc;
    return rc == 0 ? alert_judge_run(&a->judge, e) : rc;
}

static uint64_t time_of_change(const struct alerts *a, const struct alert_key *k)
{
    return max_u64(a->at.now_ms, max_u64(k->is_awaited ? 0 : k->last_ms, k->told_ms));
}

/* Without the option `keys`, a key that has sent is watched like any other. */
static bool is_unlisted(const struct alerts *a, const struct watched *w)
{
    const struct alert_key *k = &w->state.key;
    return a->has_roster ? k->is_listed && alert_roster_find(&a->roster, w->key) == 0
                         : k->is_awaited;
}

static bool has_other_times(const struct alerts *a, const struct watched *w)
{
    return w->state.key.status != ALERT_UNKNOWN && w->state.is_by_clock != a->at.is_by_clock;
}

/* A new record makes it needless to wake. If it fails, the key wakes in the next epoch. */
static bool wakes(const struct alerts *a, const struct watched *w)
{
    return !w->has_records && alert_is_woken(&w->state.key, &a->rules);
}

static int ask_again(struct alerts *a, struct watched *w, struct error *e)
{
    struct alert_key *k = &w->state.key;
    if (k->status == ALERT_UNKNOWN || has_other_times(a, w) ||
        (a->is_changed && is_unlisted(a, w))) {
        return 0;
    }
    if (!a->rules.asks_silence &&
        (k->is_awaited || alert_stays_silent(k, &a->rules, time_of_change(a, k)))) {
        return 0;
    }
    int rc = ask(a, w, &k->latest, e);
    return rc == 0 && a->is_changed && k->bad.value.size > 0 ? ask(a, w, &k->bad, e) : rc;
}

static int ask_all(struct alerts *a, struct error *e)
{
    int rc = 0;
    for (struct watched *w = a->keys; w < a->keys + a->key_count && rc == 0; w++) {
        rc = (a->is_changed && !w->goes_on) || wakes(a, w) ? ask_again(a, w, e) : 0;
        for (uint32_t i = w->first; i < w->first + w->count && rc == 0; i++) {
            rc = is_withdrawal(&a->records[i]) ? 0 : ask(a, w, &a->records[i].sample, e);
        }
    }
    return rc == 0 ? alert_judge_run(&a->judge, e) : rc;
}

/* --- rows --- */

/* operators/alerts/stage.lua reads the group. A second cell has the row's event time. */
static int give_row(struct alerts *a, struct watched *w, const struct alert_row *row,
                    struct error *e)
{
    struct stage_chunk *c = a->c;
    struct mill_cell value = cell_of_msgpack(row->value);
    struct mill_cell time = cell_number((double)max_u64(row->time_ms, a->at.earliest_ms));
    struct mill_group *g = stage_chunk_add_value(c, w->key, &value, false);
    stage_chunk_add_cell(c, &time, false);
    g->ordinal = FIRST_ROW | w->rows++;
    g->left = (uint32_t)row->status | (uint32_t)row->was << 4 | (uint32_t)row->cause << 8;
    g->start_ms = (double)((int64_t)row->since_ms + a->at.offset_ms);
    g->end_ms = (double)((int64_t)row->time_ms + a->at.offset_ms);
    a->note.counts.firing_rows += row->status == ALERT_FIRING;
    a->note.counts.silent_rows += row->status == ALERT_SILENT;
    a->note.counts.resolved_rows += row->status == ALERT_WELL;
    return stage_chunk_is_full(c) ? stage_chunk_flush(c, e) : 0;
}

static int give(struct alerts *a, struct watched *w, struct alert_rows *rows, struct error *e)
{
    int rc = 0;
    for (uint32_t i = 0; i < rows->count && rc == 0; i++) {
        rc = give_row(a, w, &rows->items[i], e);
    }
    rows->count = 0;
    return rc;
}

/* --- a key --- */

/* The window after the key's latest one has no result, so its count is 0. */
static int take_empty_window(struct alerts *a, struct watched *w, uint64_t time_ms,
                             struct alert_rows *rows, struct error *e)
{
    struct alert_key *k = &w->state.key;
    struct alert_sample zero = {
        .value = {"\0", 1},
        .start_ms = k->latest.start_ms + (int64_t)a->rules.slide_ms,
        .end_ms = k->latest.end_ms + (int64_t)a->rules.slide_ms,
        .is_filled = true,
    };
    int rc = ask_now(a, w, &zero, e);
    if (zero.verdict == VERDICT_FAILED) {
        k->latest.is_filled = true; /* so that it is not asked for again */
    } else {
        alert_take(k, &a->rules, time_ms, &zero, rows);
    }
    return rc;
}

static void pass_leap(const struct alerts *a, struct alert_key *k, uint64_t until_ms)
{
    if (!a->at.is_by_clock && alert_due(k, &a->rules) < until_ms) {
        alert_skip_unset_clock(a->c, k, &a->rules, until_ms);
    }
}

/* Apply the key's deadlines before `until_ms`. @param earliest_ms  overdue deadlines happen then */
static int pass_time(struct alerts *a, struct watched *w, uint64_t until_ms, uint64_t earliest_ms,
                     struct error *e)
{
    struct alert_key *k = &w->state.key;
    uint32_t repeats = 0;
    int rc = 0;
    if (alert_holds_by_value(&a->rules)) {
        earliest_ms = max_u64(earliest_ms, k->last_ms); /* the latest value may have been overdue */
    }
    pass_leap(a, k, until_ms);
    for (uint64_t due_ms; rc == 0 && (due_ms = alert_due(k, &a->rules)) < until_ms;) {
        struct alert_rows rows;
        rows.count = 0;
        if (alert_misses_window(k, &a->rules)) {
            rc = take_empty_window(a, w, max_u64(due_ms, earliest_ms), &rows, e);
        } else {
            alert_do_due(k, &a->rules, max_u64(due_ms, earliest_ms), &rows);
        }
        a->reached_ms = max_u64(a->reached_ms, due_ms + 1);
        repeats += rows.count > 0 && rows.items[0].cause == CAUSE_REPEATED;
        if (repeats == 0) {
            pass_leap(a, k, until_ms); /* the key may have begun to repeat */
        }
        if (repeats >= ALERT_REPEATS_MAX && alert_due(k, &a->rules) < until_ms) {
            alert_cut_repeats(a->c, k, &a->rules, until_ms);
        }
        rc = rc == 0 ? give(a, w, &rows, e) : rc;
    }
    return rc;
}

static int await_key(struct alerts *a, struct watched *w, uint64_t from_ms, struct error *e)
{
    struct alert_key *k = &w->state.key;
    alert_await(k, from_ms);
    int rc = a->rules.asks_silence ? ask_now(a, w, &k->latest, e) : 0;
    k->silent_ms = k->latest.answers.silent_ms;
    k->wake_ms = k->latest.answers.wake_ms;
    return rc;
}

static int follow_roster(struct alerts *a, struct watched *w, struct error *e)
{
    struct alert_key *k = &w->state.key;
    uint32_t number = alert_roster_find(&a->roster, w->key);
    k->is_listed = number > 0;
    if (number == 0) {
        alert_roster_check_kind(&a->roster, a->c, w->key);
        return 0;
    }
    uint64_t own_ms = a->roster.since_ms[number];
    bool has_own = own_ms < ROSTER_WRONG_TIME;
    uint64_t from_ms = has_own ? not_negative((int64_t)own_ms - a->at.offset_ms) : a->listed_ms;
    if (k->is_awaited && has_own && from_ms > k->last_ms) {
        k->last_ms = from_ms;
    }
    if (k->status != ALERT_UNKNOWN || from_ms == ALERT_NEVER) {
        return 0;
    }
    int rc = await_key(a, w, from_ms, e);
    return rc != 0 || own_ms != ROSTER_WRONG_TIME
               ? rc
               : dead_letter_of_key(a->c->h, a->c->task->stage, w->key,
                                    "the column of keys_since has no time for this key, so it "
                                    "counts as empty; write a time such as 2024-05-01T12:00:00Z, "
                                    "or give the column the type \"time\"",
                                    e);
}

static int follow_change(struct alerts *a, struct watched *w, struct error *e)
{
    struct alert_key *k = &w->state.key;
    struct alert_rows rows = {.count = 0};
    if (has_other_times(a, w)) {
        /* Keep the `since` that its rows showed. */
        k->since_ms += (uint64_t)(w->state.offset_ms - a->at.offset_ms);
        alert_forget(k, CAUSE_CHANGED, a->at.now_ms > 0 ? a->at.now_ms : k->since_ms, &rows);
    } else if (is_unlisted(a, w)) {
        alert_forget(k, CAUSE_UNLISTED, time_of_change(a, k), &rows);
    }
    int rc = follow_roster(a, w, e);
    uint64_t time_ms = time_of_change(a, k);
    alert_judge_again(k, &a->rules, time_ms, &rows);
    rc = rc == 0 ? give(a, w, &rows, e) : rc;
    return rc == 0 && !a->at.is_by_clock ? pass_time(a, w, time_ms, time_ms, e) : rc;
}

static int wake(struct alerts *a, struct watched *w, struct error *e)
{
    struct alert_rows rows = {.count = 0};
    uint64_t time_ms = time_of_change(a, &w->state.key);
    alert_wake(&w->state.key, &a->rules, time_ms, &rows);
    int rc = give(a, w, &rows, e);
    return rc == 0 && !a->at.is_by_clock ? pass_time(a, w, time_ms, time_ms, e) : rc;
}

static int take_records(struct alerts *a, struct watched *w, struct error *e)
{
    struct alert_rows rows = {.count = 0};
    const struct record *end = a->records + w->first + w->count;
    bool is_in_order = !a->at.is_by_clock && !a->at.is_withheld;
    bool may_be_overdue =
        is_in_order && (alert_holds_by_value(&a->rules) || a->rules.counts_from_window);
    int rc = 0;
    for (const struct record *r = a->records + w->first; r < end && rc == 0; r++) {
        if (r->sample.verdict == VERDICT_FAILED && !is_withdrawal(r)) {
            continue;
        }
        rc = is_in_order ? pass_time(a, w, r->time_ms, 0, e) : 0;
        if (is_withdrawal(r)) {
            bool is_listed = w->state.key.is_listed;
            alert_forget(&w->state.key, CAUSE_WITHDRAWN, r->time_ms, &rows);
            rc = rc == 0 && is_listed ? await_key(a, w, r->time_ms, e) : rc;
        } else {
            alert_take(&w->state.key, &a->rules, r->time_ms, &r->sample, &rows);
        }
        /* More records of that time may follow. */
        a->reached_ms = max_u64(a->reached_ms, r->time_ms);
        rc = rc == 0 ? give(a, w, &rows, e) : rc;
        rc = rc == 0 && may_be_overdue ? pass_time(a, w, r->time_ms, r->time_ms, e) : rc;
    }
    return rc;
}

/* Whether a new value differs from the stored one, apart from the bytes of the type. */
static bool has_changed(const struct alerts *a, const struct watched *w)
{
    bytes_put_u64(a->value.data + alert_value_type.indexed_at, w->stored.indexed_ms);
    return !slice_equal(buffer_slice(&a->value), w->stored.bytes);
}

static void write_key(struct alerts *a, struct watched *w)
{
    const struct alert_key *k = &w->state.key;
    alert_list_change(STATE_OF(a->c->task), w->key, w->standing, alert_standing_of(k), &a->note);
    if (k->status == ALERT_UNKNOWN) {
        state_values_remove(&a->values, w->key, &w->stored);
        return;
    }
    uint64_t due_ms = alert_due(k, &a->rules);
    due_ms = due_ms == ALERT_NEVER ? NO_DEADLINE : due_ms;
    alert_state_write(&w->state, &a->value);
    if (has_changed(a, w) || state_values_must_put(&a->values, &w->stored, due_ms)) {
        state_values_put(&a->values, w->key, &w->stored, &a->value, due_ms);
    }
}

/* @param is_complete  the key has no more records in this epoch */
static int run_key(struct alerts *a, struct watched *w, bool is_complete, struct error *e)
{
    int rc = a->is_changed && !w->goes_on ? follow_change(a, w, e)
             : wakes(a, w)                ? wake(a, w, e)
                                          : 0;
    w->state.is_by_clock = a->at.is_by_clock;
    w->state.offset_ms = a->at.offset_ms;
    rc = rc == 0 ? take_records(a, w, e) : rc;
    if (rc == 0 && is_complete) {
        rc = pass_time(a, w, a->at.due_ms, a->at.is_by_clock ? a->at.now_ms : 0, e);
        write_key(a, w);
    }
    return rc;
}

/* --- collecting --- */

static int load(struct alerts *a, struct error *e)
{
    uint32_t first = a->keys[0].goes_on ? 1 : 0;
    uint32_t count = a->has_states ? a->key_count - first : 0;
    for (uint32_t i = 0; i < count; i++) {
        state_values_want(&a->values, a->keys[first + i].key);
    }
    int rc = count > 0 ? state_values_look_up(&a->values, e) : 0;
    for (uint32_t i = 0; i < count && rc == 0; i++) {
        struct watched *w = &a->keys[first + i];
        w->stored = state_values_found(&a->values, i);
        if (w->stored.exists) {
            rc = alert_state_read(w->stored.bytes, &w->state, e);
            w->standing = alert_standing_of(&w->state.key);
        }
    }
    return rc;
}

/* Make the last key the first key. Its bytes must outlive the arena, and the lookup's memory. */
static void carry(struct alerts *a, const struct watched *last)
{
    struct watched w = *last;
    if (!w.goes_on) {
        buffer_clear(&a->carried_key);
        int copied = buffer_append(&a->carried_key, w.key.data, w.key.size);
        check(copied == 0);
    }
    if (w.state.key.status != ALERT_UNKNOWN) {
        alert_state_write(&w.state, &a->value);
        struct buffer kept = a->value;
        a->value = a->carried_state;
        a->carried_state = kept;
        int rc = alert_state_read(buffer_slice(&kept), &w.state, NULL);
        check(rc == 0);
    }
    w.key = buffer_slice(&a->carried_key);
    w.stored.bytes = STATE_EMPTY;
    w.first = w.count = 0;
    w.goes_on = true;
    a->keys[0] = w;
}

/* Run the collected keys. @param goes_on  the last key has more records */
static int flush(struct alerts *a, bool goes_on, struct error *e)
{
    if (a->key_count == 0) {
        return 0;
    }
    int rc = load(a, e);
    rc = rc == 0 ? ask_all(a, e) : rc;
    for (uint32_t i = 0; i < a->key_count && rc == 0; i++) {
        rc = run_key(a, &a->keys[i], !goes_on || i + 1 < a->key_count, e);
    }
    rc = rc == 0 ? stage_chunk_flush(a->c, e) : rc;
    if (goes_on) {
        carry(a, &a->keys[a->key_count - 1]);
    }
    arena_reset(&a->arena);
    a->key_count = goes_on ? 1 : 0;
    a->record_count = 0;
    return rc;
}

/* A value comes as the array [value], or as [start, end, is_filled, value] with its window.
 * An empty array is a withdrawal. */
static bool read_sample(const struct mill_cell *cell, struct alert_sample *s)
{
    struct slice all = {cell->ptr, cell->kind == MILL_PACKED ? cell->len : 0};
    uint32_t count = 0;
    size_t at = all.size == 0 ? 0 : msgpack_array_header(all.data, all.size, &count);
    *s = (struct alert_sample){.verdict = VERDICT_FAILED};
    if (at > 0 && count == 4) {
        s->start_ms = (int64_t)cell_of_msgpack(msgpack_next(all, &at)).num;
        s->end_ms = (int64_t)cell_of_msgpack(msgpack_next(all, &at)).num;
        s->is_filled = cell_of_scalar(msgpack_next(all, &at)).len != 0;
    }
    s->value = (struct slice){all.data + at, all.size - at};
    return at > 0 && (count == 0 ? at == all.size : at < all.size && (count == 1 || count == 4));
}

static int add_record(struct alerts *a, const struct shuffle_entry *entry, bool is_sorted,
                      struct error *e)
{
    struct record *r = &a->records[a->record_count++];
    struct mill_cell cell = is_sorted ? entry->cell : held_take_time(entry, 0, &r->time_ms);
    if (!read_sample(&cell, &r->sample)) {
        return error_set(e, MILL_ECORRUPT, "a record that waited for an alert is damaged");
    }
    r->sample.value = arena_slice(&a->arena, r->sample.value);
    r->time_ms = a->at.is_by_clock ? a->at.now_ms : entry->order;
    a->keys[a->key_count - 1].count++;
    return 0;
}

static int add_entry(struct alerts *a, const struct shuffle_entry *entry, bool is_sorted,
                     struct error *e)
{
    struct slice key = {entry->key, entry->key_size};
    bool is_same = a->key_count > 0 && slice_equal(a->keys[a->key_count - 1].key, key);
    bool is_full = a->record_count == RECORDS_MAX || a->arena.bytes >= BYTES_WANTED ||
                   (!is_same && a->key_count >= a->values.lookup.wanted);
    if (is_same && shard_is_mark(entry)) {
        return 0;
    }
    if (is_same) {
        a->keys[a->key_count - 1].has_records = true; /* before the flush, or it might wake */
    }
    int rc = is_full ? flush(a, is_same, e) : 0;
    if (!is_same) {
        a->keys[a->key_count++] = (struct watched){
            .key = {arena_copy(&a->arena, key.data, key.size), key.size},
            .first = a->record_count,
            .has_records = !shard_is_mark(entry),
        };
    }
    return rc == 0 && !shard_is_mark(entry) ? add_record(a, entry, is_sorted, e) : rc;
}

static int add_sorted(void *context, const struct shuffle_entry *entry, struct error *e)
{
    return add_entry(context, entry, true, e);
}

static int run_arrived(void *context, struct merge *m, struct error *e)
{
    const struct shuffle_entry *entry = NULL;
    int rc = 0;
    while (rc == 0 && (rc = merge_next(m, &entry, e)) == 1) {
        rc = add_entry(context, entry, false, e);
    }
    return rc == 0 ? flush(context, false, e) : rc;
}

/* --- a shard --- */

static int mark_all(struct alerts *a, struct error *e)
{
    struct state_scan scan;
    int rc = 0;
    state_scan_open(&scan, a->c->task);
    while (rc == 0 && (rc = state_scan_next(&scan, e)) == 1) {
        rc = shard_mark(&a->values.marks, scan.key, e);
    }
    state_scan_close(&scan);
    for (uint32_t i = 1; i <= a->roster.keys.count && rc == 0; i++) {
        const struct keyset_key *key = &a->roster.keys.keys[i];
        rc = shard_mark(&a->values.marks, (struct slice){key->bytes, key->size}, e);
    }
    return rc;
}

/*
 * Before event time has begun, listed keys are awaited from the alert's earliest record, since the
 * first watermark depends on the batches. All shards find that record in the same epoch: the first
 * in which it is due. A shard of a cluster sees only its own records, and may never get one.
 */
static int find_beginning(struct alerts *a, struct error *e)
{
    const struct stage_task *t = a->c->task;
    bool is_alone = !settings_flag(&a->c->stage->settings, "is_in_cluster");
    uint64_t first_ms = a->at.held_ms;
    int rc = first_ms == 0 ? 0
                           : alert_find_first_time(t, is_alone ? SHARDS_ALL : 1u << t->shard,
                                                   a->at.held_ms, &first_ms, e);
    a->note.waits = first_ms == a->at.held_ms && (is_alone || a->at.due_ms == 0);
    a->listed_ms = a->note.waits ? ALERT_NEVER
                   : is_alone    ? first_ms
                                 : min_u64(first_ms, a->at.due_ms);
    return rc == 0 && a->note.waits && a->at.due_ms > 0 ? alert_tell_if_nothing_came(a->c, e) : rc;
}

/* @param waited  in the epoch before */
static int read_roster(struct alerts *a, bool waited, struct error *e)
{
    bool was_changed = a->is_changed;
    if (was_changed) {
        alert_roster_read(&a->roster, a->c);
    }
    a->listed_ms = a->at.now_ms;
    bool is_early =
        was_changed ? a->roster.lacks_times && (waited || a->at.earliest_ms == 0) : waited;
    int rc = is_early && !a->at.is_by_clock ? find_beginning(a, e) : 0;
    if (!was_changed && waited && !a->note.waits) {
        a->is_changed = true;
        alert_roster_read(&a->roster, a->c);
    }
    return rc;
}

/* After a reload to a stream without event time, all records that are still held are due. */
static int run_records(struct alerts *a, struct error *e)
{
    const struct stage_task *t = a->c->task;
    if (a->at.is_by_clock && !held_has_note(t, 1u << t->shard)) {
        return shard_read(t, &a->values.marks, run_arrived, a, e);
    }
    struct held_release r = {
        .until_ms = a->at.held_ms,
        .untimed_ms = a->at.earliest_ms,
        .has_times = true,
        .is_last = a->at.held_ms == UINT64_MAX,
        .own = &a->values.marks,
        .take = add_sorted,
        .context = a,
    };
    int rc = held_release(a->c, &r, e);
    return rc == 0 ? flush(a, false, e) : rc;
}

static int run_shard(struct alerts *a, struct error *e)
{
    const struct stage_task *t = a->c->task;
    int rc = alert_note_read(STATE_OF(t), &a->note, e);
    struct alert_note stored = a->note;
    alert_basis_note(a->c->stage, t, &a->note);
    a->note.waits = false;
    a->is_changed = alert_basis_has_changed(a->c->stage, t, &stored);
    a->has_states = stored.keys > 0;
    rc = rc == 0 && a->has_roster ? read_roster(a, stored.waits, e) : rc;
    rc = rc == 0 && a->is_changed ? mark_all(a, e) : rc;
    rc =
        rc == 0 ? alert_mark_woken(STATE_OF(t), a->at.woken_ms, &a->note, &a->values.marks, e) : rc;
    rc = rc == 0 ? state_values_begin(&a->values, a->at.due_ms, NULL, e) : rc;
    rc = rc == 0 ? run_records(a, e) : rc;
    rc = rc == 0 ? state_values_end(&a->values, e) : rc;
    bool is_same = !a->is_changed && stored.keys == a->note.keys && stored.waits == a->note.waits &&
                   stored.wake_ms == a->note.wake_ms &&
                   (stored.keys == 0 || stored.tables == a->note.tables) &&
                   memcmp(&stored.counts, &a->note.counts, sizeof stored.counts) == 0;
    if (!is_same) {
        state_note_write(STATE_OF(t), &alert_note_type, &a->note);
    }
    return rc;
}

static struct alert_rules rules_of(const struct settings *s, const struct alert_moment *at)
{
    return (struct alert_rules){
        .hold_ms = settings_count_or_zero(s, "hold_ms"),
        .clear_ms = settings_count_or_zero(s, "clear_ms"),
        .silent_ms = settings_count_or_zero(s, "silent_ms"),
        .repeat_ms = settings_count_or_zero(s, "repeat_ms"),
        .forget_ms = settings_count_or_zero(s, "forget_ms"),
        .slide_ms = settings_count_or_zero(s, "slide_ms"),
        .pause = at->pause,
        .unheard_from_ms = at->heard_ms,
        .unheard_until_ms = at->is_by_clock ? at->due_ms : 0,
        .is_withheld = at->is_withheld,
        .counts_from_window = settings_flag(s, "counts_from_window"),
        .asks_hold = settings_flag(s, "asks_hold"),
        .asks_since = settings_flag(s, "asks_since"),
        .asks_silence = settings_flag(s, "asks_silence"),
        .keeps_well = settings_flag(s, "keeps_well"),
        .woken_ms = at->woken_ms,
    };
}

static int run(struct stage_chunk *c, struct error *e)
{
    if (!c->task->is_due) {
        return 0; /* wait for the results of the preceding window over batches */
    }
    const struct settings *s = &c->stage->settings;
    struct alerts a = {
        .c = c,
        .at = alert_moment_of(c->stage, c->task),
        .judge = {.c = c,
                  .has_functions = settings_flag(s, "has_functions"),
                  .has_answers = settings_flag(s, "has_answers")},
        .has_roster = alert_has_roster(c->stage),
        .keys = memory_alloc(KEYS_MAX * sizeof *a.keys),
        .records = memory_alloc(RECORDS_MAX * sizeof *a.records),
        .value.max = ALERT_STATE_BYTES_MAX,
        .carried_key.max = LIMIT_KEY_BYTES_MAX + KIB,
        .carried_state.max = ALERT_STATE_BYTES_MAX,
    };
    a.rules = rules_of(s, &a.at);
    a.judge.offset_ms = a.at.offset_ms;
    state_values_init(&a.values, c, &alert_value_type, KEYS_MAX);
    int rc = run_shard(&a, e);
    stage_chunk_reach(c, a.at.is_by_clock ? 0 : (int64_t)a.reached_ms);
    alert_roster_deinit(&a.roster);
    state_values_deinit(&a.values);
    arena_deinit(&a.arena);
    buffer_deinit(&a.value);
    buffer_deinit(&a.carried_key);
    buffer_deinit(&a.carried_state);
    memory_free(a.keys);
    memory_free(a.records);
    return rc;
}

/* --- without records --- */

/* Whether some keys must be judged again. */
static bool has_change(const struct graph_stage *stage, const struct stage_task *t)
{
    struct alert_moment at = alert_moment_of(stage, t);
    bool has_begun = settings_flag(&stage->settings, "is_in_cluster") && at.due_ms > 0;
    FOR_EACH_SHARD (shard, ~t->ignored_shards) {
        struct alert_note n;
        if (alert_note_read(STATE_IN(t, shard), &n, NULL) != 0 ||
            alert_basis_has_changed(stage, t, &n) || alert_note_wakes(&n, at.woken_ms) ||
            (n.waits && has_begun)) {
            return true; /* the stage's run hits the same error and reports it */
        }
    }
    return false;
}

/* Whether alert_tell_if_nothing_came may have something to say. */
static bool lacks_first_record(const struct graph_stage *stage, const struct stage_task *t)
{
    bool may = settings_flag(&stage->settings, "may_get_nothing") && t->watermark_ms > t->before_ms;
    FOR_EACH_SHARD (shard, may ? ~t->ignored_shards : 0) {
        struct alert_note n;
        if (alert_note_read(STATE_IN(t, shard), &n, NULL) == 0 && n.waits) {
            return true;
        }
    }
    return false;
}

static bool is_idle(const struct graph_stage *stage, const struct stage_task *t)
{
    struct alert_moment at = alert_moment_of(stage, t);
    return !t->is_due || !(held_has_due(t, at.held_ms) ||
                           state_values_are_due(t, &alert_value_type, at.due_ms, NULL) ||
                           has_change(stage, t) || lacks_first_record(stage, t));
}

static bool has_expired(const struct graph_stage *stage, const struct stage_task *t)
{
    struct alert_moment at = alert_moment_of(stage, t);
    return has_change(stage, t) ||
           (at.is_by_clock && state_values_are_due(t, &alert_value_type, at.due_ms, NULL));
}

const struct stage_ops stage_alerts = {
    .name = "alerts",
    .form_of = alert_form_of,
    .has_values = true,
    .follows_changes = true,
    .run = run,
    .is_idle = is_idle,
    .waits_for_end = held_waits_for_end,
    .has_expired = has_expired,
    .count_held = held_count,
    .holds_before = held_has_due,
    .pack_figures = alert_pack_figures,
};
