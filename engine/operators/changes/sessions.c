/*
 * Sessions of changing rows. A row that goes may split its session, so a key keeps its rows, and
 * the sessions that a change touches are computed again from them:
 *
 *     sessions u32; for each: first u64, last u64, is_given u8; then the set (row_set.h)
 *
 * A row's name is its time as a double, and its id. Its value has the items of its aggregates
 * (parts.h), which are applied to an empty group for each result.
 *
 * A session that has given its result stays until a gap after it has expired, because a row that is
 * not late can still touch it.
 */
#include <stdlib.h>

#include "operators/changes/changes_form.h"
#include "operators/changes/groups.h"
#include "operators/changes/parts.h"
#include "pipeline/data/key.h"
#include "pipeline/stage/changes/ledger.h"

#define TIME_BYTES sizeof(double)

static const struct slice rows_tag = {"\1", 1};

struct session {
    uint64_t first_ms;
    uint64_t last_ms;
    bool is_given;
    bool is_loaded; /* its rows are in the list, and it is computed again */
};

struct session_list {
    struct session *items;
    uint32_t count;
    uint32_t capacity;
};

struct timed_row {
    struct row row; /* value data NULL: it is withdrawn */
    uint64_t time_ms;
    bool is_stored;
    bool is_changed;
    bool is_expired;
};

/* The items of a session's rows, as changes. */
struct item_list {
    struct change_reader reader;
    struct row_change *items;
    uint32_t count;
    uint32_t capacity;
    struct arena arena;
};

struct sessions {
    struct group *g;
    uint64_t gap_ms;
    struct parts parts;
    struct row_writer writer;
    struct item_list items;
    struct buffer bytes;

    /* Of the group. */
    struct slice set;
    struct arena arena;
    struct session_list old;
    struct session_list new;
    struct timed_row *rows;
    uint32_t row_count;
    uint32_t row_capacity;
};

static int compare_slices(struct slice a, struct slice b)
{
    return a.size == 0 || b.size == 0 ? (a.size > 0) - (b.size > 0)
                                      : key_compare(a.data, a.size, b.data, b.size);
}

static void add_session(struct session_list *list, struct session session)
{
    list->items = memory_room(list->items, list->count, &list->capacity, sizeof session);
    list->items[list->count++] = session;
}

static struct change_window window_of(const struct sessions *s, const struct session *session)
{
    return (struct change_window){session->first_ms, session->last_ms + s->gap_ms};
}

static bool has_closed(const struct sessions *s, const struct session *session)
{
    return (int64_t)window_of(s, session).end_ms <= s->g->times.closed_ms;
}

/* The time by which a session leaves the store. */
static uint64_t expiry_of(const struct sessions *s, const struct session *session)
{
    return window_of(s, session).end_ms + (s->g->c->stage->correct_ms > 0 ? s->gap_ms : 0);
}

/* --- reading --- */

static int read_sessions(struct sessions *s, struct error *e)
{
    struct slice stored = s->g->stored;
    struct reader in;
    reader_init(&in, stored.data, stored.size);
    for (uint32_t left = stored.size > 0 ? reader_u32(&in) : 0; left > 0 && !in.failed; left--) {
        struct session one = {.first_ms = reader_u64(&in)};
        one.last_ms = reader_u64(&in);
        one.is_given = reader_u8(&in) != 0;
        bool is_due = one.is_given ? (int64_t)expiry_of(s, &one) <= s->g->times.expired_ms
                                   : has_closed(s, &one);
        one.is_loaded = is_due || (one.is_given && s->g->c->gives_all);
        add_session(&s->old, one);
    }
    s->set = reader_bytes(&in, reader_left(&in));
    return in.failed ? row_set_damaged(e) : 0;
}

static bool is_gone(const struct sessions *s, const struct session *session)
{
    return session->is_given && (int64_t)expiry_of(s, session) <= s->g->times.late_ms;
}

static int add_row(struct sessions *s, struct row row, bool is_stored, struct error *e)
{
    if (row.name.size < TIME_BYTES) {
        return row_set_damaged(e);
    }
    uint64_t bits = bytes_get_u64(row.name.data);
    double time_ms = 0;
    memcpy(&time_ms, &bits, sizeof time_ms);
    if (!(time_ms >= 0 && time_ms < (double)GROUP_EXPIRY)) {
        return row_set_damaged(e);
    }
    row = (struct row){row_copy(&s->arena, row.name), row_copy(&s->arena, row.value)};
    s->rows = memory_room(s->rows, s->row_count, &s->row_capacity, sizeof *s->rows);
    s->rows[s->row_count++] =
        (struct timed_row){row, (uint64_t)time_ms, is_stored, !is_stored, false};
    return 0;
}

/* Mark the sessions that a change at this time touches.
 * @param at  in and out: the first session that later times can touch. @return whether any does */
static bool touch(struct sessions *s, uint64_t time_ms, uint32_t *at)
{
    bool touches = false;
    while (*at < s->old.count && s->old.items[*at].last_ms + s->gap_ms < time_ms) {
        ++*at;
    }
    for (uint32_t i = *at; i < s->old.count && s->old.items[i].first_ms <= time_ms + s->gap_ms;
         i++) {
        s->old.items[i].is_loaded = true;
        touches = touches || !is_gone(s, &s->old.items[i]);
    }
    return touches;
}

static int read_changes(struct sessions *s, struct error *e)
{
    struct group *g = s->g;
    uint64_t late[2] = {0, 0};
    uint32_t at = 0;
    int rc = 0;
    for (; rc == 0 && g->changes.at != NULL; rc = rc == 0 ? group_step(g, e) : rc) {
        const struct row_change *c = g->changes.at;
        rc = add_row(s, (struct row){c->suffix, c->new}, false, e);
        uint64_t time_ms = rc == 0 ? s->rows[s->row_count - 1].time_ms : 0;
        if (rc == 0 && !touch(s, time_ms, &at) &&
            (int64_t)(time_ms + s->gap_ms) <= g->times.late_ms) {
            s->row_count--;
            late[c->delta < 0]++;
        }
    }
    return rc == 0 ? group_refuse_late(g, late[late[1] > late[0]],
                                       "late: a row has changed after its window had expired", e)
                   : rc;
}

static int load_session(struct sessions *s, const struct session *session, struct error *e)
{
    struct row_place place = s->g->place;
    struct row_cursor cursor;
    place.tag = rows_tag;
    buffer_clear(&s->bytes);
    mill_change_number(&s->bytes, "", 0, (double)session->first_ms);
    int rc = row_cursor_open(&cursor, &place, s->set, buffer_slice(&s->bytes), e);
    while (rc == 0 && (rc = row_cursor_next(&cursor, e)) == 1) {
        rc = add_row(s, cursor.row, true, e);
        if (rc == 0 && s->rows[s->row_count - 1].time_ms > session->last_ms) {
            s->row_count--;
            break;
        }
        if (rc == 0) {
            s->rows[s->row_count - 1].is_expired = is_gone(s, session);
        }
    }
    row_cursor_close(&cursor);
    return rc;
}

static int compare_rows(const void *left, const void *right)
{
    const struct timed_row *a = left;
    const struct timed_row *b = right;
    int order = compare_slices(a->row.name, b->row.name);
    return order != 0 ? order : a->is_changed - b->is_changed;
}

/* Sort the rows, and put each change in place of its stored row. */
static void merge_rows(struct sessions *s)
{
    uint32_t count = 0;
    if (s->row_count > 1) {
        qsort(s->rows, s->row_count, sizeof *s->rows, compare_rows);
    }
    for (uint32_t i = 0; i < s->row_count; i++) {
        bool replaces = count > 0 && slice_equal(s->rows[count - 1].row.name, s->rows[i].row.name);
        count -= replaces;
        s->rows[count] = s->rows[i];
        s->rows[count++].is_stored = replaces || s->rows[i].is_stored;
    }
    s->row_count = count;
}

static bool is_current(const struct timed_row *row)
{
    return row->row.value.data != NULL && !row->is_expired;
}

/* --- results --- */

static int next_item(struct change_reader *r, struct error *e)
{
    const struct item_list *list = (const struct item_list *)r;
    (void)e;
    r->at = r->at + 1 < list->items + list->count ? r->at + 1 : NULL;
    return 0;
}

static int compare_items(const void *left, const void *right)
{
    return compare_slices(((const struct row_change *)left)->suffix,
                          ((const struct row_change *)right)->suffix);
}

static int add_items(struct sessions *s, struct row row, struct error *e)
{
    struct item_list *list = &s->items;
    struct slice id = {row.name.data + TIME_BYTES, row.name.size - TIME_BYTES};
    struct change_item item;
    struct reader in;
    reader_init(&in, row.value.data, row.value.size);
    while (change_next_item(&in, &item)) {
        buffer_clear(&s->bytes);
        change_add_suffix(&s->bytes, &item, id);
        list->items = memory_room(list->items, list->count, &list->capacity, sizeof *list->items);
        list->items[list->count++] =
            (struct row_change){.suffix = row_copy(&list->arena, buffer_slice(&s->bytes)),
                                .delta = 1,
                                .new = item.value};
    }
    return in.failed || list->count == 0 ? row_set_damaged(e) : 0;
}

/* Sort the items, and keep one of equal suffixes: that is all that distinct needs. */
static void begin_items(struct item_list *list)
{
    uint32_t count = 0;
    qsort(list->items, list->count, sizeof *list->items, compare_items);
    for (uint32_t i = 0; i < list->count; i++) {
        struct slice suffix = list->items[i].suffix;
        if (count == 0 || suffix.size == 0 || !slice_equal(list->items[count - 1].suffix, suffix)) {
            list->items[count++] = list->items[i];
        }
    }
    list->count = count;
    list->reader = (struct change_reader){list->items, next_item};
}

static int give_result(struct sessions *s, const struct session *session, const uint32_t rows[2],
                       bool is_again, struct error *e)
{
    struct group *g = s->g;
    struct row_place place = {.at = NULL};
    int rc = 0;
    s->items.count = 0;
    arena_reset(&s->items.arena);
    for (uint32_t i = rows[0]; i < rows[1] && rc == 0; i++) {
        rc = is_current(&s->rows[i]) ? add_items(s, s->rows[i].row, e) : 0;
    }
    if (rc != 0) {
        return rc;
    }
    begin_items(&s->items);
    buffer_clear(&s->bytes);
    (void)parts_read(&s->parts, (struct slice){"", 0});
    rc = parts_change(&s->parts, &place, g->key, &s->items.reader, &s->bytes, e);
    rc = rc == 0 ? parts_make_result(&s->parts, g->key, e) : rc;
    struct group_row row = {.window = window_of(s, session),
                            .cells = s->parts.cells,
                            .cell_count = s->parts.cell_count,
                            .is_again = is_again};
    return rc == 1   ? group_give(g, &row, e)
           : rc == 0 ? ledgers_keep(g->c, g->key, row.window, e)
                     : rc;
}

/* --- making sessions --- */

static int withdraw(struct sessions *s, const struct session *old, struct error *e)
{
    s->g->c->h->counts.heads[s->g->c->task->stage].corrections++;
    return group_withdraw(s->g, window_of(s, old), (struct slice){"", 0}, e);
}

/* Keep or withdraw the old sessions that begin before a time. @param at  in and out: the next */
static int pass_old(struct sessions *s, uint64_t until_ms, uint32_t *at, struct error *e)
{
    int rc = 0;
    for (; rc == 0 && *at < s->old.count && s->old.items[*at].first_ms < until_ms; ++*at) {
        const struct session *old = &s->old.items[*at];
        if (!old->is_loaded) {
            add_session(&s->new, *old);
        } else if (old->is_given && !is_gone(s, old)) {
            rc = withdraw(s, old, e);
        }
    }
    return rc;
}

/* @param rows  from the session's first row to the one after its last */
static int finish_session(struct sessions *s, struct session session, const uint32_t rows[2],
                          uint32_t *at, struct error *e)
{
    int rc = pass_old(s, session.first_ms, at, e);
    const struct session *old = *at < s->old.count ? &s->old.items[*at] : NULL;
    bool is_same = old != NULL && old->first_ms == session.first_ms &&
                   old->last_ms == session.last_ms && !is_gone(s, old);
    bool was_given = is_same && old->is_given;
    bool is_changed = false;
    *at += is_same;
    for (uint32_t i = rows[0]; i > 0 && s->rows[i - 1].time_ms == session.first_ms; i--) {
        is_changed = true; /* a withdrawn row of its first time */
    }
    for (uint32_t i = rows[0]; i < s->row_count && s->rows[i].time_ms <= session.last_ms; i++) {
        is_changed = is_changed || s->rows[i].is_changed;
    }
    session.is_given = was_given || has_closed(s, &session);
    s->g->c->h->counts.heads[s->g->c->task->stage].corrections += was_given && is_changed;
    bool is_new = !was_given || is_changed;
    if (rc == 0 && session.is_given && (is_new || s->g->c->gives_all)) {
        group_reach(s->g, window_of(s, &session).end_ms);
        rc = give_result(s, &session, rows, !is_new, e);
    }
    if (!session.is_given || (int64_t)expiry_of(s, &session) > s->g->times.expired_ms) {
        add_session(&s->new, session);
        return rc;
    }
    for (uint32_t i = rows[0]; i < rows[1]; i++) {
        s->rows[i].is_expired = true;
    }
    return rc;
}

static int make_sessions(struct sessions *s, struct error *e)
{
    struct session session = {0};
    uint32_t rows[2] = {0, 0};
    uint32_t at = 0;
    int rc = 0;
    for (uint32_t i = 0; i < s->row_count && rc == 0; i++) {
        uint64_t time_ms = s->rows[i].time_ms;
        if (!is_current(&s->rows[i])) {
            continue;
        }
        if (rows[1] == 0 || time_ms > session.last_ms + s->gap_ms) {
            rc = rows[1] > 0 ? finish_session(s, session, rows, &at, e) : 0;
            session.first_ms = time_ms;
            rows[0] = i;
        }
        session.last_ms = time_ms;
        rows[1] = i + 1;
    }
    rc = rc == 0 && rows[1] > 0 ? finish_session(s, session, rows, &at, e) : rc;
    return rc == 0 ? pass_old(s, UINT64_MAX, &at, e) : rc;
}

/* --- writing --- */

static void write_sessions(struct sessions *s)
{
    struct group *g = s->g;
    (void)!bytes_add_u32(&g->next, s->new.count);
    for (uint32_t i = 0; i < s->new.count; i++) {
        const struct session *one = &s->new.items[i];
        uint64_t due_ms =
            one->is_given ? GROUP_EXPIRY + expiry_of(s, one) : window_of(s, one).end_ms;
        g->deadline_ms = i == 0 || due_ms < g->deadline_ms ? due_ms : g->deadline_ms;
        (void)!bytes_add_u64(&g->next, one->first_ms);
        (void)!bytes_add_u64(&g->next, one->last_ms);
        (void)!buffer_append_byte(&g->next, one->is_given);
    }
}

static int write_rows(struct sessions *s, struct error *e)
{
    struct row_place place = s->g->place;
    place.tag = rows_tag;
    int rc = row_writer_open(&s->writer, &place, s->set, (struct row_wants){.count = 1}, e);
    for (uint32_t i = 0; i < s->row_count && rc == 0; i++) {
        const struct timed_row *r = &s->rows[i];
        if (is_current(r) && r->is_changed) {
            rc = row_writer_change(&s->writer, r->row.name, r->is_stored ? 0 : 1, r->row.value, e);
        } else if (!is_current(r) && r->is_stored) {
            rc = row_writer_change(&s->writer, r->row.name, -1, (struct slice){NULL, 0}, e);
        }
    }
    return row_writer_close(&s->writer, rc, &s->g->next, e);
}

static int run_group(void *context, struct group *g, struct error *e)
{
    struct sessions *s = context;
    s->g = g;
    s->old.count = s->new.count = s->row_count = 0;
    arena_reset(&s->arena);
    int rc = read_sessions(s, e);
    rc = rc == 0 ? read_changes(s, e) : rc;
    for (uint32_t i = 0; i < s->old.count && rc == 0; i++) {
        rc = s->old.items[i].is_loaded ? load_session(s, &s->old.items[i], e) : 0;
    }
    merge_rows(s);
    rc = rc == 0 ? make_sessions(s, e) : rc;
    write_sessions(s);
    rc = rc == 0 ? write_rows(s, e) : rc;
    g->next.size = s->new.count > 0 ? g->next.size : 0;
    return rc;
}

static int run(struct stage_chunk *c, struct error *e)
{
    struct sessions s = {.gap_ms = (uint64_t)c->stage->window.size_ms, .bytes.max = SIZE_MAX / 2};
    parts_init(&s.parts, c);
    int rc = groups_run(c, run_group, &s, e);
    parts_deinit(&s.parts);
    row_writer_deinit(&s.writer);
    buffer_deinit(&s.bytes);
    arena_deinit(&s.arena);
    arena_deinit(&s.items.arena);
    memory_free(s.items.items);
    memory_free(s.old.items);
    memory_free(s.new.items);
    memory_free(s.rows);
    return rc;
}

const struct stage_ops stage_changing_sessions = {
    .name = "changing_sessions",
    .form_of = changes_form_of_sessions,
    .run = run,
    .can_give_all = groups_can_give_all,
    .is_idle = groups_are_idle,
    .open_windows = groups_count_open,
    .gone_until = groups_gone_until,
    .pack_figures = groups_pack_figures,
};
