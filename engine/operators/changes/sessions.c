/*
 * Sessions of changing rows. A row that goes may split its session, so a key keeps its rows, and
 * the sessions that a change touches are computed again from them. A key runs in three passes,
 * with spools between them, so neither its sessions nor their rows have to fit into memory:
 *
 *     1. find the stored sessions (session_set.h) that a change touches, or whose time has come
 *     2. merge their rows with the changes into new sessions; give results, and write the rows
 *     3. write the new sessions in place of the old ones
 *
 * A row's name is its time as a double, and its id. Its value has the items of its aggregates
 * (parts.h), which are applied to an empty group for each result.
 *
 * A session that has given its result stays until a gap after it has expired, because a row that is
 * not late can still touch it.
 */
#include "base/min_max.h"
#include "base/spool.h"
#include "operators/changes/changes_form.h"
#include "operators/changes/groups.h"
#include "operators/changes/session_items.h"
#include "operators/changes/session_set.h"
#include "pipeline/stage/changes/ledger.h"

#define TIME_BYTES sizeof(double)
#define NO_TIME    UINT64_MAX

/* A session, and what the epoch needs of it. */
struct touched {
    struct row_session session; /* both times are NO_TIME after the last session */
    uint64_t from_ms; /* its rows are read from this time on; NO_TIME: it stays as it is */
};

static const struct touched no_session = {{NO_TIME, NO_TIME, false}, NO_TIME};

struct timed_row {
    struct row row;   /* value data NULL: it is withdrawn, or has expired */
    uint64_t time_ms; /* NO_TIME after the last row */
    bool is_stored;
    bool is_changed;
};

/* The state of the second pass. */
struct making {
    struct spool_reader changes;
    struct timed_row change; /* the next one */
    struct spool_reader olds;
    struct touched old; /* the first that no new session has passed */
    struct row_cursor cursor;
    struct timed_row stored; /* the next one; not is_stored before the first */

    bool has_session;
    struct row_session session;
    bool is_changed;
    bool has_change_after; /* a row after its last one was withdrawn */
    uint64_t dropped_ms;   /* the time of the last row that has gone */
};

struct sessions {
    struct group *g;
    uint64_t gap_ms;
    struct parts parts;
    struct session_items items;
    struct row_writer row_writer;
    struct row_writer session_writer;
    struct buffer bytes;

    /* Of the group. */
    struct session_set set;
    struct spool changes; /* rows */
    struct spool rows;    /* since the beginning of the session that is being made */
    struct spool old;     /* of struct touched, like the next */
    struct spool new;
    struct making m;
    uint64_t open_ms;  /* the last_ms of the first session that stays without a result... */
    uint64_t given_ms; /* ...and with one */
};

static struct change_window window_of(const struct sessions *s, const struct row_session *session)
{
    return (struct change_window){session->first_ms, session->last_ms + s->gap_ms};
}

static bool has_closed(const struct sessions *s, const struct row_session *session)
{
    return (int64_t)window_of(s, session).end_ms <= s->g->times.closed_ms;
}

/* The time by which a session leaves the store. */
static uint64_t expiry_of(const struct sessions *s, const struct row_session *session)
{
    return window_of(s, session).end_ms + (s->g->c->stage->correct_ms > 0 ? s->gap_ms : 0);
}

static bool is_gone(const struct sessions *s, const struct row_session *session)
{
    return session->is_given && (int64_t)expiry_of(s, session) <= s->g->times.late_ms;
}

static bool has_expired(const struct sessions *s, const struct row_session *session)
{
    return session->is_given && (int64_t)expiry_of(s, session) <= s->g->times.expired_ms;
}

static void note_staying(struct sessions *s, const struct row_session *session)
{
    uint64_t *first_ms = session->is_given ? &s->given_ms : &s->open_ms;
    *first_ms = min_u64(*first_ms, session->last_ms);
}

/* --- rows and sessions in spools --- */

static int read_time(struct timed_row *r, struct error *e)
{
    uint64_t bits = r->row.name.size < TIME_BYTES ? UINT64_MAX : bytes_get_u64(r->row.name.data);
    double time_ms = double_of_bits(bits);
    if (!(time_ms >= 0 && time_ms < (double)GROUP_EXPIRY)) {
        return row_set_damaged(e);
    }
    r->time_ms = (uint64_t)time_ms;
    return 0;
}

static int add_row(struct spool *rows, const struct timed_row *r, struct error *e)
{
    struct buffer *entry = spool_begin(rows);
    (void)!buffer_append(entry, r, sizeof *r);
    (void)!buffer_append(entry, r->row.name.data, r->row.name.size);
    (void)!buffer_append(entry, r->row.value.data, r->row.value.size);
    return spool_end(rows, e);
}

static int next_row(struct spool_reader *rows, struct timed_row *r, struct error *e)
{
    int rc = spool_next(rows, e);
    if (rc != 1) {
        r->time_ms = NO_TIME;
        return rc;
    }
    memcpy(r, rows->entry.data, sizeof *r);
    r->row.name.data = rows->entry.data + sizeof *r;
    r->row.value.data = r->row.value.data == NULL ? NULL : r->row.name.data + r->row.name.size;
    return 0;
}

static int next_session(struct spool_reader *sessions, struct touched *t, struct error *e)
{
    int rc = spool_next(sessions, e);
    memcpy(t, rc == 1 ? (const void *)sessions->entry.data : &no_session, sizeof *t);
    return rc < 0 ? rc : 0;
}

/* --- finding the old sessions --- */

static int next_stored(struct sessions *s, uint64_t from_ms, struct touched *t, struct error *e)
{
    int rc = session_set_next(&s->set, from_ms, &t->session, e);
    if (rc != 1) {
        *t = no_session;
        return rc;
    }
    bool is_due = t->session.is_given ? has_expired(s, &t->session) || s->g->c->gives_all
                                      : has_closed(s, &t->session);
    t->from_ms = is_due ? 0 : NO_TIME;
    return 0;
}

/* An open session that loses no row can only grow, so its earlier rows are not needed.
 * @return whether the change touches the session, and that still takes changes */
static bool touch(const struct sessions *s, struct touched *t, const struct timed_row *change)
{
    if (t->session.first_ms > change->time_ms + s->gap_ms) {
        return false;
    }
    bool needs_all = t->session.is_given || change->row.value.data == NULL;
    t->from_ms = needs_all ? 0 : min_u64(t->from_ms, change->time_ms);
    return !is_gone(s, &t->session);
}

/* Go on until near[0] is the first session whose last_ms is at least from_ms. Sessions on the way
 * are skipped if they are neither due, nor decide the key's deadline. */
static int advance(struct sessions *s, struct touched near[2], uint64_t from_ms, struct error *e)
{
    int rc = 0;
    while (rc == 0 && near[0].session.last_ms < from_ms) {
        uint64_t next_ms = 0;
        if (near[0].from_ms != NO_TIME) {
            rc = spool_add(&s->old, near, sizeof *near, e);
        } else {
            note_staying(s, &near[0].session);
            next_ms = s->open_ms != NO_TIME ? from_ms : min_u64(from_ms, s->set.open_ms);
        }
        near[0] = near[1];
        if (rc == 0 && near[0].session.last_ms != NO_TIME) {
            rc = next_stored(s, s->g->c->gives_all ? 0 : next_ms, &near[1], e);
        }
    }
    return rc;
}

static int find_old(struct sessions *s, struct error *e)
{
    struct group *g = s->g;
    struct touched near[] = {no_session, no_session}; /* a change touches at most two */
    uint64_t late[2] = {0, 0};
    int rc = next_stored(s, 0, &near[0], e);
    rc = rc == 0 ? next_stored(s, 0, &near[1], e) : rc;
    for (; rc == 0 && g->changes.at != NULL; rc = rc == 0 ? group_step(g, e) : rc) {
        const struct row_change *c = g->changes.at;
        struct timed_row r = {{c->suffix, c->new}, .is_changed = true};
        rc = read_time(&r, e);
        rc = rc == 0 ? advance(s, near, r.time_ms - min_u64(r.time_ms, s->gap_ms), e) : rc;
        bool touches = touch(s, &near[0], &r);
        touches = touch(s, &near[1], &r) || touches;
        if (!touches && (int64_t)(r.time_ms + s->gap_ms) <= g->times.late_ms) {
            late[c->delta < 0]++;
        } else if (rc == 0) {
            rc = add_row(&s->changes, &r, e);
        }
    }
    rc = rc == 0 ? advance(s, near, NO_TIME, e) : rc;
    return rc == 0 ? group_refuse_late(g, late[late[1] > late[0]],
                                       "late: a row has changed after its window had expired", e)
                   : rc;
}

/* --- making the new sessions --- */

static int write_row(struct sessions *s, const struct timed_row *r, bool stays, struct error *e)
{
    if (stays && r->is_changed) {
        return row_writer_change(&s->row_writer, r->row.name, r->is_stored ? 0 : 1, r->row.value,
                                 e);
    }
    return !stays && r->is_stored
               ? row_writer_change(&s->row_writer, r->row.name, -1, (struct slice){NULL, 0}, e)
               : 0;
}

/* Write the rows of the new session. @param has_result  also collect their items */
static int pass_rows(struct sessions *s, bool stays, bool has_result, struct error *e)
{
    OWNED_SPOOL_READER rows = {.spool = &s->rows};
    struct timed_row r;
    int rc = 0;
    while (rc == 0 && (rc = next_row(&rows, &r, e)) == 0 && r.time_ms != NO_TIME) {
        bool is_current = r.row.value.data != NULL;
        rc = write_row(s, &r, stays && is_current, e);
        if (rc == 0 && has_result && is_current) {
            rc = session_items_add(&s->items, slice_after(r.row.name, TIME_BYTES), r.row.value, e);
        }
    }
    spool_clear(&s->rows);
    return rc;
}

static int give_result(struct sessions *s, bool is_again, struct error *e)
{
    struct group *g = s->g;
    int rc = session_items_apply(&s->items, &s->parts, g->key, e);
    rc = rc == 0 ? parts_make_result(&s->parts, g->key, e) : rc;
    struct group_row row = {.window = window_of(s, &s->m.session),
                            .cells = s->parts.cells,
                            .cell_count = s->parts.cell_count,
                            .is_again = is_again};
    stage_chunk_reach(g->c, (int64_t)row.window.end_ms);
    return rc == 1   ? group_give(g, &row, e)
           : rc == 0 ? ledgers_keep(g->c, g->key, row.window, e)
                     : rc;
}

/* Withdraw the results of the old sessions that begin before a time. */
static int pass_old(struct sessions *s, uint64_t until_ms, struct error *e)
{
    const struct row_session *old = &s->m.old.session;
    int rc = 0;
    while (rc == 0 && old->first_ms < until_ms) {
        if (old->is_given && !is_gone(s, old)) {
            s->g->c->h->counts.heads[s->g->c->task->stage].corrections++;
            rc = group_withdraw(s->g, window_of(s, old), STATE_EMPTY, e);
        }
        rc = rc == 0 ? next_session(&s->m.olds, &s->m.old, e) : rc;
    }
    return rc;
}

static int finish_session(struct sessions *s, struct error *e)
{
    struct making *m = &s->m;
    struct row_session *session = &m->session;
    const struct row_session *old = &m->old.session;
    int rc = pass_old(s, session->first_ms, e);
    bool is_same =
        old->first_ms == session->first_ms && old->last_ms == session->last_ms && !is_gone(s, old);
    bool was_given = is_same && old->is_given;
    rc = rc == 0 && is_same ? next_session(&m->olds, &m->old, e) : rc;
    session->is_given = was_given || has_closed(s, session);
    s->g->c->h->counts.heads[s->g->c->task->stage].corrections += was_given && m->is_changed;
    bool is_new = !was_given || m->is_changed;
    bool has_result = session->is_given && (is_new || s->g->c->gives_all);
    bool stays = !has_expired(s, session);
    rc = rc == 0 ? pass_rows(s, stays, has_result, e) : rc;
    rc = rc == 0 && has_result ? give_result(s, !is_new, e) : rc;
    if (rc != 0 || !stays) {
        return rc;
    }
    struct touched made = {.session = *session};
    note_staying(s, session);
    return spool_add(&s->new, &made, sizeof made, e);
}

/* Add a span of rows to the new session, or finish that and begin the next. */
static int extend(struct sessions *s, uint64_t first_ms, uint64_t last_ms, struct error *e)
{
    struct making *m = &s->m;
    int rc = 0;
    if (m->has_session && first_ms <= m->session.last_ms + s->gap_ms) {
        m->session.last_ms = max_u64(m->session.last_ms, last_ms);
        m->is_changed = m->is_changed || m->has_change_after;
    } else {
        rc = m->has_session ? finish_session(s, e) : 0;
        m->session = (struct row_session){first_ms, last_ms, false};
        m->is_changed = m->dropped_ms == first_ms;
    }
    m->has_session = true;
    m->has_change_after = false;
    return rc;
}

static int take_row(struct sessions *s, const struct timed_row *r, struct error *e)
{
    struct making *m = &s->m;
    bool is_current = r->row.value.data != NULL;
    int rc = is_current ? extend(s, r->time_ms, r->time_ms, e) : 0;
    m->dropped_ms = is_current ? m->dropped_ms : r->time_ms;
    if (!m->has_session) {
        return write_row(s, r, false, e);
    }
    if (r->is_changed) {
        *(r->time_ms <= m->session.last_ms ? &m->is_changed : &m->has_change_after) = true;
    }
    return rc == 0 ? add_row(&s->rows, r, e) : rc;
}

static int take_change(struct sessions *s, struct error *e)
{
    int rc = take_row(s, &s->m.change, e);
    return rc == 0 ? next_row(&s->m.changes, &s->m.change, e) : rc;
}

/* Take the changes before a stored row, and then that row or its own change. */
static int take_stored(struct sessions *s, const struct timed_row *stored, struct error *e)
{
    struct timed_row *change = &s->m.change;
    int order = 1;
    int rc = 0;
    while (rc == 0 && order != 0 && change->time_ms != NO_TIME &&
           (order = slice_compare(change->row.name, stored->row.name)) <= 0) {
        change->is_stored = order == 0;
        rc = take_change(s, e);
    }
    return rc == 0 && order != 0 ? take_row(s, stored, e) : rc;
}

static int next_stored_row(struct making *m, struct error *e)
{
    int rc = row_cursor_next(&m->cursor, e);
    m->stored = (struct timed_row){m->cursor.row, NO_TIME, .is_stored = true};
    return rc == 1 ? read_time(&m->stored, e) : rc;
}

/* Go to the first stored row from a time on. Sessions that follow each other share a cursor. */
static int seek_row(struct sessions *s, uint64_t from_ms, struct error *e)
{
    struct making *m = &s->m;
    if (m->stored.is_stored && m->stored.time_ms >= from_ms) {
        return 0;
    }
    struct row_place place = row_place_tagged(s->g->place, SESSION_ROWS_TAG);
    row_cursor_close(&m->cursor);
    buffer_clear(&s->bytes);
    mill_change_number(&s->bytes, "", 0, (double)from_ms);
    int rc = row_cursor_open(&m->cursor, &place, s->set.rows, buffer_slice(&s->bytes), e);
    return rc == 0 ? next_stored_row(m, e) : rc;
}

static int take_old(struct sessions *s, const struct touched *t, struct error *e)
{
    const struct row_session *old = &t->session;
    int rc = t->from_ms > 0 ? extend(s, old->first_ms, old->last_ms, e) : 0;
    if (rc != 0 || t->from_ms > old->last_ms) {
        return rc;
    }
    struct timed_row *r = &s->m.stored;
    rc = seek_row(s, max_u64(old->first_ms, t->from_ms), e);
    while (rc == 0 && r->time_ms <= old->last_ms) {
        r->row.value = is_gone(s, old) ? (struct slice){NULL, 0} : r->row.value;
        rc = take_stored(s, r, e);
        rc = rc == 0 ? next_stored_row(&s->m, e) : rc;
    }
    return rc;
}

static int make_sessions(struct sessions *s, struct error *e)
{
    OWNED_SPOOL_READER olds = {.spool = &s->old};
    struct making *m = &s->m;
    struct touched old = no_session;
    *m = (struct making){.changes.spool = &s->changes, .olds = olds, .dropped_ms = NO_TIME};
    int rc = next_row(&m->changes, &m->change, e);
    rc = rc == 0 ? next_session(&m->olds, &m->old, e) : rc;
    rc = rc == 0 ? next_session(&olds, &old, e) : rc;
    while (rc == 0 && min_u64(m->change.time_ms, old.session.first_ms) != NO_TIME) {
        if (m->change.time_ms < old.session.first_ms) {
            rc = take_change(s, e);
        } else {
            rc = take_old(s, &old, e);
            rc = rc == 0 ? next_session(&olds, &old, e) : rc;
        }
    }
    rc = rc == 0 && m->has_session ? finish_session(s, e) : rc;
    rc = rc == 0 ? pass_old(s, NO_TIME, e) : rc;
    row_cursor_close(&m->cursor);
    spool_reader_close(&m->changes);
    spool_reader_close(&m->olds);
    return rc;
}

/* --- writing the sessions --- */

static int write_sessions(struct sessions *s, struct error *e)
{
    static const struct row_wants wants = {.count = 1, .bytes = KIB};
    struct row_place place = row_place_tagged(s->g->place, SESSION_SET_TAG);
    OWNED_SPOOL_READER olds = {.spool = &s->old};
    OWNED_SPOOL_READER news = {.spool = &s->new};
    struct touched old = no_session;
    struct touched new = no_session;
    int rc = row_writer_open(&s->session_writer, &place, s->set.sessions, wants, e);
    rc = rc == 0 ? next_session(&olds, &old, e) : rc;
    rc = rc == 0 ? next_session(&news, &new, e) : rc;
    while (rc == 0 && min_u64(old.session.last_ms, new.session.last_ms) != NO_TIME) {
        bool goes = old.session.last_ms <= new.session.last_ms;
        bool comes = new.session.last_ms <= old.session.last_ms;
        rc = session_set_change(&s->session_writer, comes ? &new.session : &old.session,
                                comes - goes, e);
        rc = rc == 0 && goes ? next_session(&olds, &old, e) : rc;
        rc = rc == 0 && comes ? next_session(&news, &new, e) : rc;
    }
    buffer_clear(&s->bytes);
    rc = row_writer_close(&s->session_writer, rc, &s->bytes, e);
    session_set_write(s->open_ms, buffer_slice(&s->bytes), &s->g->next);
    return rc;
}

static int run_group(void *context, struct group *g, struct error *e)
{
    struct sessions *s = context;
    s->g = g;
    s->open_ms = s->given_ms = NO_TIME;
    spool_clear(&s->changes);
    spool_clear(&s->old);
    spool_clear(&s->new);
    int rc = session_set_open(&s->set, &g->place, g->stored, e);
    rc = rc == 0 ? find_old(s, e) : rc;
    if (rc != 0) {
        return rc;
    }
    struct row_place place = row_place_tagged(s->g->place, SESSION_ROWS_TAG);
    rc = row_writer_open(&s->row_writer, &place, s->set.rows, (struct row_wants){.count = 1}, e);
    rc = rc == 0 ? make_sessions(s, e) : rc;
    rc = rc == 0 ? write_sessions(s, e) : rc;
    rc = row_writer_close(&s->row_writer, rc, &g->next, e);
    if (s->open_ms != NO_TIME) {
        g->deadline_ms = s->open_ms + s->gap_ms;
    } else if (s->given_ms != NO_TIME) {
        g->deadline_ms = GROUP_EXPIRY + expiry_of(s, &(struct row_session){.last_ms = s->given_ms});
    } else {
        buffer_clear(&g->next);
    }
    return rc;
}

static int run(struct stage_chunk *c, struct error *e)
{
    struct sessions s = {.gap_ms = (uint64_t)c->stage->window.size_ms, .bytes.max = SIZE_MAX / 2};
    struct spool *spools[] = {&s.changes, &s.rows, &s.old, &s.new};
    for (size_t i = 0; i < sizeof spools / sizeof(struct spool *); i++) {
        spool_init(spools[i], c->h->options.spill_folder);
    }
    parts_init(&s.parts, c);
    session_items_init(&s.items, c->h->options.spill_folder, 4 * s.rows.block_bytes);
    int rc = groups_run(c, run_group, &s, e);
    for (size_t i = 0; i < sizeof spools / sizeof(struct spool *); i++) {
        spool_deinit(spools[i]);
    }
    parts_deinit(&s.parts);
    session_items_deinit(&s.items);
    session_set_deinit(&s.set);
    row_writer_deinit(&s.row_writer);
    row_writer_deinit(&s.session_writer);
    buffer_deinit(&s.bytes);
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
