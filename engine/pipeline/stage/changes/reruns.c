#include "pipeline/stage/changes/reruns.h"

#include "base/check.h"
#include "base/hash.h"
#include "base/min_max.h"
#include "pipeline/flow/change.h"
#include "pipeline/script/dead_letter.h"
#include "pipeline/stage/changes/group_copy.h"
#include "pipeline/stage/changes/ledger_note.h"
#include "pipeline/stage/shard.h"
#include "pipeline/stage/types/place_changes.h"
#include "pipeline/stage/types/state_map.h"

#define PREFIX_BYTES    (STATE_KEY_HEADER_BYTES + 1)
#define TIME_BYTES      sizeof(uint64_t)
#define MARKS_BYTES_MAX ((size_t)(8 * MIB)) /* in memory; then runs on disk */
/* How far to look for the next timer. Further on, the walk could meet many removed ones. */
#define LOOK_AHEAD_MS ((uint64_t)3600 * 1000)
#define OLD_INPUT_MS  ((int64_t)7 * 24 * 3600 * 1000) /* exports are often days behind */

enum { OF_NOTE = 'n', OF_ROWS = 'r', OF_TIMERS = 't' };
/* The inputs of `marks`. The first that an id has decides. */
enum { MARK_TAKEN, MARK_FORGOTTEN, MARK_DUE };

struct rerun_note {
    uint64_t form;       /* of the groups; see form_of. 0: there is no note */
    uint64_t rows;       /* that have a copy */
    uint64_t waiting;    /* that have a timer */
    uint64_t next_ms;    /* no timer is earlier */
    uint64_t passed_ms;  /* the latest time that a function has found passed */
    uint64_t settled_ms; /* no copy has a window that ends by this time */
    uint64_t tables;     /* their hash when the last sweep was started; 0: it is not known */
    uint64_t sweeps;     /* that are to be done, with the one that runs */
};

#define NOTE_NUMBERS (sizeof(struct rerun_note) / sizeof(uint64_t))

struct reruns {
    struct stage_chunk *c;
    struct state_place at;
    struct graph_following follows;
    struct rerun_note note;
    struct buffer stored; /* the note before the epoch */
    struct buffer cursor; /* the id at which the sweep goes on; empty: the first */
    bool had_rows;
    uint64_t settled_ms;

    struct mill_shuffle marks; /* ids */
    bool marks_taken;          /* it has others, so it gets the ids that are taken too */
    struct state_lookup lookup;
    struct buffer key;
    struct buffer value;

    /* By the groups of the chunk. */
    uint64_t due_ms[STAGE_CHUNK_GROUPS_MAX];
    uint64_t was_due_ms[STAGE_CHUNK_GROUPS_MAX]; /* of a rerun */
};

static int copy_damaged(struct error *e)
{
    return error_set(e, MILL_ECORRUPT, "the copy of a changing row is damaged");
}

/* --- keys, and the note --- */

static void write_prefix(char prefix[PREFIX_BYTES], uint16_t producer, uint32_t shard, char kind)
{
    store_state_header(prefix, producer, (uint16_t)(STORE_PRODUCER_GROUP + shard));
    prefix[STATE_KEY_HEADER_BYTES] = kind;
}

/* @param time_ms  comes before the id, unless it is 0 */
static struct slice make_key(const struct reruns *r, struct buffer *into, char kind,
                             uint64_t time_ms, struct slice id)
{
    char prefix[PREFIX_BYTES];
    write_prefix(prefix, r->at.operator_number, r->at.shard, kind);
    buffer_clear(into);
    (void)!buffer_append(into, prefix, sizeof prefix);
    if (time_ms != 0) {
        (void)!bytes_add_u64(into, time_ms);
    }
    (void)!buffer_append(into, id.data, id.size);
    return buffer_slice(into);
}

static void change(struct reruns *r, char kind, uint64_t time_ms, struct slice id,
                   struct slice value)
{
    place_change(&r->at, STORE_STATE, make_key(r, &r->key, kind, time_ms, id), value);
}

/* @param bytes  gets the note as it is stored. A note that is missing is all zero */
static int read_note(struct store *s, uint16_t producer, uint32_t shard, struct buffer *bytes,
                     struct rerun_note *n, struct error *e)
{
    char key[PREFIX_BYTES];
    uint64_t numbers[NOTE_NUMBERS] = {0};
    write_prefix(key, producer, shard, OF_NOTE);
    buffer_clear(bytes);
    int rc = store_get(s, STORE_STATE, (struct slice){key, sizeof key}, bytes, e);
    rc = rc == 0 && bytes->size < sizeof numbers ? copy_damaged(e) : rc;
    for (size_t i = 0; i < NOTE_NUMBERS && rc == 0; i++) {
        numbers[i] = bytes_get_u64(bytes->data + i * sizeof *numbers);
    }
    memcpy(n, numbers, sizeof *n);
    return rc == MILL_ENOENT ? 0 : rc;
}

static void write_note(struct reruns *r)
{
    uint64_t numbers[NOTE_NUMBERS];
    memcpy(numbers, &r->note, sizeof numbers);
    buffer_clear(&r->value);
    for (size_t i = 0; i < NOTE_NUMBERS; i++) {
        (void)!bytes_add_u64(&r->value, numbers[i]);
    }
    (void)!buffer_append(&r->value, r->cursor.data, r->cursor.size);
    if (!r->follows.any) {
        change(r, OF_NOTE, 0, STATE_EMPTY, PLACE_REMOVAL);
    } else if (!slice_equal(buffer_slice(&r->value), buffer_slice(&r->stored))) {
        change(r, OF_NOTE, 0, STATE_EMPTY, buffer_slice(&r->value));
    }
}

/* What a group must look like for the loops: that depends on the program, and on the versions of
 * the producer's values. */
static uint64_t form_of(const struct graph *g, const struct stage_task *t)
{
    uint64_t versions = (uint64_t)g->stages[t->stage].version << 16 | t->version_before;
    return hash_bytes_seeded(TIDEMILL_VERSION, sizeof TIDEMILL_VERSION, versions) | 1;
}

/* --- what is due --- */

/* After a jump of the clock back, rows that have no copy any more must wait again. */
static bool is_stale(const struct rerun_note *n, const struct graph *g, const struct stage_task *t)
{
    return n->form != 0 &&
           (n->form != form_of(g, t) || n->passed_ms > not_negative(t->moment.time_ms));
}

/* Timers wait for a backlog, in which their row may change. */
static uint64_t due_until(const struct stage_task *t)
{
    return not_negative(t->moment.time_ms - (t->clock_ms - stage_timers_ms(t)));
}

static bool has_due_timers(const struct rerun_note *n, const struct stage_task *t)
{
    return n->waiting > 0 && n->next_ms <= due_until(t);
}

static bool wants_sweep(const struct rerun_note *n, const struct stage_task *t)
{
    return t->moment.tables != 0 && (n->tables != t->moment.tables || n->sweeps > 0);
}

static int mark(struct reruns *r, struct slice id, uint16_t input, struct error *e)
{
    struct shuffle_entry entry = {
        .key = id.data,
        .key_size = (uint32_t)id.size,
        .key_group = first_group_of_shard(r->at.shard),
        .input = input,
        .cell = {.kind = MILL_NUMBER},
    };
    r->marks_taken = true;
    return id.size <= ELEMENT_KEY_BYTES_MAX ? shuffle_put(&r->marks, &entry, e) : 0;
}

/* Walk over the keys of a kind, from a time or an id on. @param end_ms  0: to the last */
static struct store_iterator *walk(struct reruns *r, char kind, uint64_t from_ms, struct slice from,
                                   uint64_t end_ms)
{
    char end_kind = (char)(end_ms == 0 ? kind + 1 : kind);
    return store_iterate(r->at.store, STORE_STATE, make_key(r, &r->key, kind, from_ms, from),
                         make_key(r, &r->value, end_kind, end_ms, STATE_EMPTY));
}

/* @param rest  out: the key without its prefix. An id begins with a time too, as a copy does */
static int step(struct store_iterator *i, struct slice *rest, struct error *e)
{
    struct slice key;
    struct slice value;
    int rc = store_next(i, &key, &value, e);
    bool is_whole = rc == 1 && key.size > PREFIX_BYTES + TIME_BYTES;
    *rest = is_whole ? slice_after(key, PREFIX_BYTES) : STATE_EMPTY;
    return rc == 1 && !is_whole ? copy_damaged(e) : rc;
}

static int mark_timers(struct reruns *r, struct error *e)
{
    uint64_t until_ms = due_until(r->c->task);
    OWNED_ITERATOR *i = walk(r, OF_TIMERS, r->note.next_ms, STATE_EMPTY, until_ms + LOOK_AHEAD_MS);
    struct slice timer;
    int rc = 0;
    while (rc == 0 && (rc = step(i, &timer, e)) == 1 && bytes_get_u64(timer.data) <= until_ms) {
        rc = mark(r, slice_after(timer, TIME_BYTES), MARK_DUE, e);
    }
    r->note.next_ms = rc == 1 ? bytes_get_u64(timer.data) : until_ms + LOOK_AHEAD_MS;
    return rc == 1 ? 0 : rc;
}

/* Mark rows from the cursor on, and leave it at the next row; empty at the end. */
static int mark_rows(struct reruns *r, uint16_t input, uint64_t count, struct error *e)
{
    OWNED_ITERATOR *i = walk(r, OF_ROWS, 0, buffer_slice(&r->cursor), 0);
    struct slice id;
    int rc = 0;
    while (rc == 0 && (rc = step(i, &id, e)) == 1 && count-- > 0) {
        rc = mark(r, id, input, e);
    }
    buffer_clear(&r->cursor);
    return rc == 1 ? buffer_append(&r->cursor, id.data, id.size) : rc;
}

/* If the tables change again on the way, the rows before the cursor need a further sweep. */
static int mark_swept(struct reruns *r, struct error *e)
{
    const struct rerun_moment *now = &r->c->task->moment;
    if (now->sweep_max == UINT64_MAX) {
        buffer_clear(&r->cursor);
    }
    if (r->note.tables != now->tables || now->sweep_max == UINT64_MAX) {
        r->note.sweeps = r->cursor.size > 0 ? 2 : 1;
    }
    r->note.tables = now->tables;
    int rc = mark_rows(r, MARK_DUE, now->sweep_max, e);
    r->note.sweeps -= r->cursor.size == 0;
    return rc;
}

static int mark_settled(struct reruns *r, struct error *e)
{
    OWNED_ITERATOR *i = walk(r, OF_ROWS, r->note.settled_ms + 1, STATE_EMPTY, r->settled_ms + 1);
    struct slice id;
    int rc = 0;
    while (rc == 0 && (rc = step(i, &id, e)) == 1) {
        rc = mark(r, id, MARK_FORGOTTEN, e);
    }
    return rc;
}

/* The producer gives all its rows, so the copies of all others go. */
static int mark_all(struct reruns *r, struct error *e)
{
    const struct stage_task *t = r->c->task;
    r->note.form = form_of(r->c->h->graph, t);
    r->note.tables = t->moment.tables;
    r->note.passed_ms = r->note.sweeps = 0;
    buffer_clear(&r->cursor);
    return r->had_rows ? mark_rows(r, MARK_FORGOTTEN, UINT64_MAX, e) : 0;
}

static int mark_due(struct reruns *r, struct error *e)
{
    const struct stage_task *t = r->c->task;
    bool has_settled = r->had_rows && r->settled_ms > r->note.settled_ms;
    int rc = has_settled ? mark_settled(r, e) : 0;
    if (!t->may_refresh) {
        return rc;
    }
    rc = rc == 0 && has_due_timers(&r->note, t) ? mark_timers(r, e) : rc;
    return rc == 0 && wants_sweep(&r->note, t) ? mark_swept(r, e) : rc;
}

int reruns_open(struct reruns **result, struct stage_chunk *c, struct error *e)
{
    const struct graph *g = c->h->graph;
    const struct stage_task *t = c->task;
    struct graph_following follows = graph_following_of(g, t->stage);
    OWNED_BUFFER stored = {.max = SIZE_MAX / 2};
    struct rerun_note note = {0};
    bool may_have_rows = follows.any || c->gives_all;
    int rc =
        may_have_rows ? read_note(t->store, t->operator_number, t->shard, &stored, &note, e) : 0;
    if (rc != 0 || !(follows.any || note.form != 0)) {
        return rc;
    }
    struct reruns *r = *result = memory_zero(1, sizeof *r);
    r->c = c;
    r->at = *STATE_OF(t);
    r->follows = follows;
    r->note = note;
    r->had_rows = note.rows > 0;
    r->settled_ms = follows.has_windows ? ledger_settled_until(g, t) : 0;
    r->stored.max = r->cursor.max = r->key.max = r->value.max = SIZE_MAX / 2;
    if (note.form != 0) {
        (void)!buffer_append(&r->stored, stored.data, stored.size);
        (void)!buffer_append(&r->cursor, stored.data + sizeof note, stored.size - sizeof note);
    }
    shuffle_init(&r->marks, c->h->options.spill_folder, MARKS_BYTES_MAX);
    state_lookup_init(&r->lookup, &r->at, STAGE_CHUNK_GROUPS_MAX);
    c->h->given.due_ms = follows.clock ? r->due_ms : NULL;
    c->h->given.passed_ms = 0;
    bool renews = t->may_refresh && is_stale(&note, g, t);
    c->gives_all = c->gives_all || (renews && stage_can_give_all(c->stage));
    rc = renews || c->gives_all || note.form == 0 ? mark_all(r, e) : mark_due(r, e);
    r->note.settled_ms = r->settled_ms;
    return rc;
}

/* --- copies --- */

struct old_copy {
    bool exists;
    uint64_t due_ms;
};

static int read_old(struct slice stored, struct old_copy *old, struct error *e)
{
    old->exists = stored.data != NULL;
    old->due_ms = old->exists && stored.size > TIME_BYTES ? bytes_get_u64(stored.data) : 0;
    return old->exists && stored.size <= TIME_BYTES ? copy_damaged(e) : 0;
}

/* @param copy  data NULL: the row needs none any more */
static void replace(struct reruns *r, struct slice id, struct old_copy old, struct slice copy)
{
    uint64_t due_ms = copy.data == NULL ? 0 : bytes_get_u64(copy.data);
    if (old.exists || copy.data != NULL) {
        change(r, OF_ROWS, 0, id, copy);
    }
    r->note.rows += (uint64_t)(copy.data != NULL) - old.exists;
    if (old.due_ms != 0 && old.due_ms != due_ms) {
        change(r, OF_TIMERS, old.due_ms, id, PLACE_REMOVAL);
        r->note.waiting--;
    }
    if (due_ms != 0 && old.due_ms != due_ms) {
        change(r, OF_TIMERS, due_ms, id, STATE_EMPTY);
        r->note.next_ms = r->note.waiting++ == 0 ? due_ms : min_u64(r->note.next_ms, due_ms);
    }
}

static bool needs_copy(const struct reruns *r, const struct row_id *id)
{
    uint64_t end_ms = bytes_get_u64(id->bytes.data);
    return (id->flags & (MILL_ROW_GONE | LEDGER_ROW_FORGOTTEN)) == 0 &&
           (r->follows.tables != 0 || r->due_ms[id->group] != 0) &&
           (end_ms == 0 || end_ms > r->settled_ms) && id->bytes.size <= CHANGE_NAME_BYTES_MAX;
}

static int take_row(struct reruns *r, const struct row_id *id, struct old_copy old, struct error *e)
{
    if (!needs_copy(r, id)) {
        replace(r, id->bytes, old, PLACE_REMOVAL);
        return 0;
    }
    if ((id->flags & MILL_ROW_RERUN) != 0 && old.due_ms == r->due_ms[id->group]) {
        return 0;
    }
    const struct mill_group *g = &r->c->h->chunk.groups[id->group];
    buffer_clear(&r->value);
    (void)!bytes_add_u64(&r->value, r->due_ms[id->group]);
    group_copy_write(r->c, g, &r->value);
    bool fits = r->value.size <= LIMIT_STATE_VALUE_BYTES_MAX;
    replace(r, id->bytes, old, fits ? buffer_slice(&r->value) : PLACE_REMOVAL);
    return fits ? 0
                : dead_letter_of_key(
                      r->c->h, r->c->task->stage, stage_group_key(g),
                      "a row of more than 16 MiB cannot follow the clock or a side table", e);
}

/* A row that is lost has not run, and its earlier version stands. */
static bool is_taken(const struct reruns *r, const struct row_id *id)
{
    return (id->flags & MILL_ROW_GONE) != 0 ||
           !stage_chunk_is_lost(r->c, &r->c->h->chunk.groups[id->group]);
}

/* As in a ledger, the id of a window or of a refresh may be known although it is the first. */
static bool needs_lookup(const struct reruns *r, const struct row_id *id)
{
    bool is_new = (id->flags & MILL_ROW_FIRST) != 0 && !r->follows.has_windows && !r->marks_taken;
    return r->had_rows && !is_new && (id->flags & MILL_ROW_RERUN) == 0;
}

static void look_up(struct reruns *r, struct state_lookup *l, struct slice id)
{
    l->keys[l->count++] = arena_slice(&l->arena, make_key(r, &r->key, OF_ROWS, 0, id));
}

static int take_rows(struct reruns *r, const struct row_id *ids, uint32_t count, struct error *e)
{
    state_lookup_clear(&r->lookup);
    for (uint32_t i = 0; i < count; i++) {
        if (needs_lookup(r, &ids[i])) {
            look_up(r, &r->lookup, ids[i].bytes);
        }
    }
    int rc = state_lookup_run(&r->lookup, e);
    const struct slice *found = r->lookup.found;
    for (const struct row_id *id = ids; id < ids + count && rc == 0; id++) {
        bool is_rerun = (id->flags & MILL_ROW_RERUN) != 0;
        struct old_copy old = {is_rerun, is_rerun ? r->was_due_ms[id->group] : 0};
        rc = needs_lookup(r, id) ? read_old(*found++, &old, e) : 0;
        if (rc == 0 && is_taken(r, id)) {
            rc = take_row(r, id, old, e);
            rc = rc == 0 && r->marks_taken ? mark(r, id->bytes, MARK_TAKEN, e) : rc;
        }
    }
    return rc;
}

int reruns_take(struct reruns *r, const struct row_id *ids, uint32_t count, struct error *e)
{
    if (r == NULL || count == 0) {
        return 0;
    }
    if (r->note.tables != r->c->task->moment.tables) {
        r->note.tables = 0; /* these rows have read other tables than the rest */
    }
    int rc = 0;
    for (uint32_t at = 0, some = 0; at < count && rc == 0; at += some) {
        some = (uint32_t)min_u64(count - at, r->lookup.wanted);
        rc = take_rows(r, ids + at, some, e);
    }
    for (const struct row_id *id = ids; id < ids + count; id++) {
        if ((id->flags & MILL_ROW_GONE) == 0) {
            r->due_ms[id->group] = 0;
        }
    }
    return rc;
}

int reruns_forget(struct reruns *r, struct slice id, struct error *e)
{
    return r != NULL && r->had_rows ? mark(r, id, MARK_FORGOTTEN, e) : 0;
}

/* --- running again --- */

static int add_rerun(struct reruns *r, struct slice stored, uint64_t due_ms, struct error *e)
{
    struct stage_chunk *c = r->c;
    struct mill_group *g = group_copy_add(c, slice_after(stored, TIME_BYTES));
    if (g == NULL) {
        return copy_damaged(e);
    }
    g->row |= MILL_ROW_AGAIN | MILL_ROW_RERUN;
    r->was_due_ms[c->group_count - 1] = due_ms;
    return stage_chunk_is_full(c) ? stage_chunk_flush(c, e) : 0;
}

/* The ids that the producer has not given. They have a lookup of their own, since reruns_take runs
 * in between. */
struct untaken {
    struct state_lookup lookup;
    bool is_due[STAGE_CHUNK_GROUPS_MAX];
};

static int run_untaken(struct reruns *r, struct untaken *u, struct error *e)
{
    int rc = state_lookup_run(&u->lookup, e);
    for (uint32_t i = 0; i < u->lookup.count && rc == 0; i++) {
        struct old_copy old;
        rc = read_old(u->lookup.found[i], &old, e);
        if (rc == 0 && old.exists && u->is_due[i]) {
            rc = add_rerun(r, u->lookup.found[i], old.due_ms, e);
        } else if (rc == 0) {
            replace(r, slice_after(u->lookup.keys[i], PREFIX_BYTES), old, PLACE_REMOVAL);
        }
    }
    state_lookup_clear(&u->lookup);
    return rc;
}

static int add_untaken(struct reruns *r, struct untaken *u, const struct shuffle_entry *first,
                       struct error *e)
{
    u->is_due[u->lookup.count] = first->input == MARK_DUE;
    look_up(r, &u->lookup, (struct slice){first->key, first->key_size});
    return u->lookup.count >= u->lookup.wanted ? run_untaken(r, u, e) : 0;
}

static int read_marks(void *context, struct merge *m, struct error *e)
{
    struct reruns *r = context;
    struct untaken u;
    OWNED_BUFFER last = {.max = SIZE_MAX / 2};
    const struct shuffle_entry *entry = NULL;
    int rc = 0;
    state_lookup_init(&u.lookup, &r->at, STAGE_CHUNK_GROUPS_MAX);
    r->marks_taken = false;
    while (rc == 0 && (rc = merge_next(m, &entry, e)) == 1) {
        bool is_first =
            !slice_equal((struct slice){entry->key, entry->key_size}, buffer_slice(&last));
        buffer_clear(&last);
        rc = buffer_append(&last, entry->key, entry->key_size);
        rc = rc == 0 && is_first && entry->input != MARK_TAKEN ? add_untaken(r, &u, entry, e) : rc;
    }
    rc = rc == 0 ? run_untaken(r, &u, e) : rc;
    state_lookup_deinit(&u.lookup);
    return rc == 0 ? stage_chunk_flush(r->c, e) : rc;
}

/* Warn if new rows keep coming from long ago, and the clock has passed a time that the input has
 * not. A first batch or a backlog is only history on its way to the present. */
static void doubt_old_input(const struct reruns *r)
{
    const struct stage_task *t = r->c->task;
    bool is_live = r->stored.size > 0 && !r->c->gives_all && stage_timers_ms(t) == t->clock_ms;
    if (!is_live || r->c->stage->event_count == 0 || t->largest_ms <= 0 ||
        t->moment.time_ms - t->largest_ms < OLD_INPUT_MS ||
        r->c->h->given.passed_ms <= (uint64_t)t->largest_ms) {
        return;
    }
    mill_doubt(
        "old input",
        "mill.passed and mill.today go by the machine's clock, but new records are more "
        "than a week old. So a time counts as passed before the input has reached it. To try "
        "the job on old data, run it with --clock manual --clock-start TIME; for a deadline "
        "in event time, use alert { since =, hold = }");
}

int reruns_close(struct reruns *r, int rc, struct error *e)
{
    if (r == NULL) {
        return rc;
    }
    struct given_rows *given = &r->c->h->given;
    doubt_old_input(r);
    if (rc == 0 && r->marks_taken) {
        check(r->c->group_count == 0);
        struct host_counts *counts = &r->c->h->counts;
        uint64_t errors = counts->errors;
        rc = shard_read_own(r->c->task, &r->marks, read_marks, r, e);
        counts->rerun_errors += counts->errors - errors;
    }
    r->note.passed_ms = max_u64(r->note.passed_ms, given->passed_ms);
    if (rc == 0) {
        write_note(r);
    }
    given->due_ms = NULL;
    shuffle_deinit(&r->marks);
    state_lookup_deinit(&r->lookup);
    buffer_deinit(&r->stored);
    buffer_deinit(&r->cursor);
    buffer_deinit(&r->key);
    buffer_deinit(&r->value);
    memory_free(r);
    return rc;
}

/* --- what the coordinator asks --- */

bool reruns_are_due(const struct graph *g, const struct stage_task *t)
{
    bool may_run = t->may_refresh && graph_following_of(g, t->stage).any;
    OWNED_BUFFER bytes = {.max = SIZE_MAX / 2};
    FOR_EACH_SHARD (shard, may_run ? ~t->ignored_shards : 0) {
        struct rerun_note n;
        if (read_note(t->store, t->operator_number, shard, &bytes, &n, NULL) != 0) {
            return true; /* the stage meets the error again, and reports it */
        }
        if (is_stale(&n, g, t) || has_due_timers(&n, t) || (n.rows > 0 && wants_sweep(&n, t))) {
            return true;
        }
    }
    return false;
}

struct rerun_figures reruns_measure(struct store *s, uint16_t producer, uint32_t shards)
{
    struct rerun_figures sum = {0};
    OWNED_BUFFER bytes = {.max = SIZE_MAX / 2};
    FOR_EACH_SHARD (shard, shards) {
        struct rerun_note n;
        (void)read_note(s, producer, shard, &bytes, &n, NULL); /* the stage reports damage */
        sum.rows += n.rows;
        sum.waiting += n.waiting;
        sum.sweeping += n.sweeps > 0;
    }
    return sum;
}
