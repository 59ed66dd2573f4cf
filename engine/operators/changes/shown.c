/*
 * Shows one row for each key of a target, which several changing rows may claim: the newest one,
 * and after it another that is left. When the last one goes, the key is deleted. Such a stage
 * stands before outputs and alerts, and is latest() of changing rows.
 *
 * A row's name is its time, counted down from 2^53 as a double, and its id. So the first row of the
 * set is the latest. A group keeps:
 *
 *     the hash of what is shown u64, the name of its row as a string, the set (row_set.h)
 *
 * With `shows_all`, the target tells the rows of a key apart by their ids. Then all times in names
 * are equal, and each change is given as it is.
 *
 * A target may hold keys equal that differ here: 7 and the decimal 7, or "Ann" and "ann" in a
 * citext. So an output gets the deletions of an epoch before its other rows, whatever their shards.
 */
#include "base/check.h"
#include "base/hash.h"
#include "operators/changes/changes_form.h"
#include "operators/changes/groups.h"
#include "pipeline/data/cell.h"

#define TIME_BYTES          sizeof(uint64_t)
#define IS_GONE             1 /* mill_group.left of a deletion, which has the last row */
#define DELETIONS_BYTES_MAX ((size_t)(256 * KIB))

static const struct slice rows_tag = {"\1", 1};
static const struct slice no_name = {"\0\0\0\0\0\0\0\0", TIME_BYTES};

struct added {
    struct row row;
    bool is_repeated;
};

struct shown {
    bool is_producer;   /* it gives one changing row for each key, and not each new row */
    bool tells_time;    /* rows get the time of their change */
    bool warns;         /* if a key has several rows */
    bool keeps_history; /* a withdrawal leaves the target as it is (job/start/meanings.h) */
    bool deletes_first;
    bool shows_time; /* a row that has only another time is given again */
    bool shows_all;
    struct buffer deletions; /* to give: key as a string, end of the window u64, row as a string */
    struct row_writer writer;
    struct buffer set;
    struct arena arena;
    struct added *added; /* latest first */
    uint32_t count;
    uint32_t capacity;

    /* Of the group. */
    uint64_t hash;
    struct slice name; /* of the row that is shown; empty: none */
    struct slice lost; /* the version of that row if it is withdrawn; else data NULL */
    uint64_t time_ms;  /* of the last row that it has given */
};

static bool is_earlier(struct slice name, struct slice than)
{
    return than.size > 0 && memcmp(name.data, than.data, TIME_BYTES) > 0;
}

static int take_change(struct shown *s, const struct row_change *c, struct error *e)
{
    if (c->suffix.size < TIME_BYTES) {
        return row_set_damaged(e);
    }
    if (c->new.data != NULL && !s->shows_all && !(s->is_producer && s->count > 0)) {
        s->added = memory_room(s->added, s->count, &s->capacity, sizeof *s->added);
        s->added[s->count++] =
            (struct added){{row_copy(&s->arena, c->suffix), row_copy(&s->arena, c->new)},
                           c->is_repeated || c->is_settled};
    } else if (c->delta < 0 && slice_equal(c->suffix, s->name)) {
        s->lost = row_copy(&s->arena, c->old);
    }
    if (!c->is_settled) {
        return row_writer_change(&s->writer, c->suffix, c->delta, c->new, e);
    }
    return c->delta > 0 ? 0
                        : row_writer_change(&s->writer, c->suffix, -1, (struct slice){NULL, 0}, e);
}

/* A deletion has no time. Its reader learns how far the input had come, as changes() would. */
static uint64_t time_of_deletion(const struct group *g)
{
    return g->c->task->largest_ms > 0 ? (uint64_t)g->c->task->largest_ms : 0;
}

static int give_with_id(struct group *g, struct row row, uint32_t left, struct error *e)
{
    struct change_version v;
    if (row.name.size < TIME_BYTES || !change_read_version(row.value, &v)) {
        return row_set_damaged(e);
    }
    struct mill_cell cell = cell_of_msgpack(v.value);
    struct group_row given = {.key = v.key,
                              .id = slice_after(row.name, TIME_BYTES),
                              .window = v.window,
                              .time_ms = left == IS_GONE ? time_of_deletion(g) : v.time_ms,
                              .cells = &cell,
                              .cell_count = 1,
                              .left = left,
                              .is_filled = v.is_filled};
    return group_give(g, &given, e);
}

static int give_change(struct group *g, const struct row_change *c, struct error *e)
{
    if (c->new.data != NULL) {
        return give_with_id(g, (struct row){c->suffix, c->new}, 0, e);
    }
    return c->delta < 0 ? give_with_id(g, (struct row){c->suffix, c->old}, IS_GONE, e) : 0;
}

static int take_changes(struct shown *s, struct group *g, struct slice set, struct error *e)
{
    struct row_place place = row_place_tagged(g->place, rows_tag);
    buffer_clear(&s->set);
    int rc = row_writer_open(&s->writer, &place, set, (struct row_wants){.count = 2}, e);
    for (; rc == 0 && g->changes.at != NULL; rc = rc == 0 ? group_step(g, e) : rc) {
        rc = take_change(s, g->changes.at, e);
        rc = rc == 0 && s->shows_all ? give_change(g, g->changes.at, e) : rc;
    }
    return row_writer_close(&s->writer, rc, &s->set, e);
}

static uint64_t hash_of(const struct shown *s, const struct change_version *v)
{
    uint64_t time_ms = s->is_producer || s->tells_time || s->shows_time ? v->time_ms : 0;
    uint64_t seed = v->window.end_ms * 31 + v->window.start_ms * 7 + time_ms * 3 + v->is_filled;
    seed = hash_bytes_seeded(v->key.data, v->key.size, seed);
    return hash_bytes_seeded(v->value.data, v->value.size, seed);
}

static int give(struct shown *s, struct group *g, const struct change_version *v, uint32_t left,
                bool is_again, struct error *e)
{
    struct mill_cell cell = cell_of_msgpack(v->value);
    uint64_t time_ms = s->shows_time && left == IS_GONE ? time_of_deletion(g) : v->time_ms;
    if (s->tells_time) {
        time_ms = group_time_of_change(g, left == IS_GONE ? 0 : time_ms, v->window.end_ms != 0);
        time_ms = s->time_ms = time_ms > s->time_ms ? time_ms : s->time_ms;
    }
    struct group_row row = {.key = v->key,
                            .window = v->window,
                            .time_ms = time_ms,
                            .cells = &cell,
                            .cell_count = 1,
                            .left = left,
                            .is_again = is_again,
                            .is_filled = v->is_filled};
    return group_give(g, &row, e);
}

static int show(struct shown *s, struct group *g, struct added a, struct error *e)
{
    struct change_version v;
    if (a.row.name.size < TIME_BYTES || !change_read_version(a.row.value, &v)) {
        return row_set_damaged(e);
    }
    uint64_t hash = hash_of(s, &v);
    bool is_same = s->name.size > 0 && hash == s->hash && !a.is_repeated;
    s->hash = hash;
    s->name = a.row.name;
    s->lost.data = NULL;
    return is_same ? 0 : give(s, g, &v, 0, false, e);
}

static void set_order_of_outputs(struct host *h, uint64_t order)
{
    for (uint32_t i = 0; i < h->graph->output_count; i++) {
        h->rows[i].order = order;
    }
}

/* The positions just before those of the stage's shards belong to no other rows. */
static int give_deletions(struct shown *s, struct stage_chunk *c, struct error *e)
{
    uint64_t order = STAGE_ORDER(c->task->stage, c->task->shard);
    struct reader in = reader_of(buffer_slice(&s->deletions));
    int rc = stage_chunk_flush(c, e);
    set_order_of_outputs(c->h, order - SHARD_COUNT);
    while (rc == 0 && reader_left(&in) > 0) {
        struct group gone = {.c = c, .key = reader_string(&in)};
        struct change_version v;
        gone.window.end_ms = reader_u64(&in);
        rc = change_read_version(reader_string(&in), &v) ? give(s, &gone, &v, IS_GONE, false, e)
                                                         : row_set_damaged(e);
    }
    rc = rc == 0 ? stage_chunk_flush(c, e) : rc;
    set_order_of_outputs(c->h, order);
    buffer_clear(&s->deletions);
    return rc;
}

static int delete_key(struct shown *s, struct group *g, struct error *e)
{
    if (s->deletes_first) {
        (void)!bytes_add_string(&s->deletions, g->key.data, g->key.size);
        (void)!bytes_add_u64(&s->deletions, g->window.end_ms);
        (void)!bytes_add_string(&s->deletions, s->lost.data, s->lost.size);
        g->row_count++;
        return s->deletions.size < DELETIONS_BYTES_MAX ? 0 : give_deletions(s, g->c, e);
    }
    struct change_version v;
    if (!change_read_version(s->lost, &v)) {
        return row_set_damaged(e);
    }
    return s->is_producer ? group_withdraw(g, g->window, (struct slice){"", 0}, e)
                          : give(s, g, &v, IS_GONE, false, e);
}

/* Give the new rows that are not earlier than what is shown. If the row that was shown is gone,
 * and no new row is as late as the first of the set, that one takes its place. */
static int show_rows(struct shown *s, struct group *g, struct row_head head, struct error *e)
{
    struct row first = {{"", 0}, {"", 0}};
    bool has_first = row_head_next(&head, &first);
    bool is_lost = s->lost.data != NULL;
    if (has_first && first.name.size < TIME_BYTES) {
        return row_set_damaged(e);
    }
    struct slice floor = s->name;
    if (is_lost && (!has_first || is_earlier(first.name, floor))) {
        floor = first.name;
    }
    bool takes_first =
        is_lost && has_first && (s->count == 0 || is_earlier(s->added[0].row.name, first.name));
    int rc = 0;
    for (uint32_t i = s->is_producer && takes_first ? 0 : s->count; i > 0 && rc == 0; i--) {
        rc = is_earlier(s->added[i - 1].row.name, floor) ? 0 : show(s, g, s->added[i - 1], e);
    }
    if (takes_first && s->keeps_history) {
        s->name = first.name;
        return rc;
    }
    rc = rc == 0 && takes_first ? show(s, g, (struct added){first, false}, e) : rc;
    return rc == 0 && s->lost.data != NULL && !s->keeps_history ? delete_key(s, g, e) : rc;
}

/* For a refresh. The row has not changed, so the store has it. */
static int give_again(struct shown *s, struct group *g, struct slice set, struct error *e)
{
    struct row_place place = row_place_tagged(g->place, rows_tag);
    struct row_cursor cursor;
    struct change_version v;
    int rc = row_cursor_open(&cursor, &place, set, s->name, e);
    rc = rc == 0 ? row_cursor_next(&cursor, e) : rc;
    if (rc == 1) {
        rc = change_read_version(cursor.row.value, &v) ? give(s, g, &v, 0, true, e)
                                                       : row_set_damaged(e);
    }
    row_cursor_close(&cursor);
    return rc;
}

/* Windows are meant to replace each other under one key. @return whether it has warned */
static bool warn_of_rivals(const struct group *g, struct row_head head)
{
    struct row rows[2];
    struct change_version v[2];
    if (!row_head_next(&head, &rows[0]) || !row_head_next(&head, &rows[1]) ||
        !change_read_version(rows[0].value, &v[0]) || !change_read_version(rows[1].value, &v[1]) ||
        v[0].window.end_ms != v[1].window.end_ms) {
        return false;
    }
    OWNED char *key = stage_key_text(g->key);
    stage_chunk_warn(g->c, "rows with one key",
                     "several current rows have the key %.*s, and the target shows only the "
                     "newest; give each row a key of its own, or combine them with running()",
                     STAGE_KEY_SHOWN, key);
    return true;
}

static int give_set(struct group *g, struct slice set, struct error *e)
{
    struct row_place place = row_place_tagged(g->place, rows_tag);
    struct row_cursor cursor;
    int rc = row_cursor_open(&cursor, &place, set, (struct slice){"", 0}, e);
    while (rc == 0 && (rc = row_cursor_next(&cursor, e)) == 1) {
        rc = give_with_id(g, cursor.row, 0, e);
    }
    row_cursor_close(&cursor);
    return rc;
}

static int run_group(void *context, struct group *g, struct error *e)
{
    struct shown *s = context;
    struct reader in = reader_of(g->stored);
    s->hash = g->stored.size > 0 ? reader_u64(&in) : 0;
    s->name = g->stored.size > 0 ? reader_string(&in) : (struct slice){"", 0};
    struct slice set = reader_bytes(&in, reader_left(&in));
    if (in.failed || (g->stored.size > 0 && s->name.size < TIME_BYTES)) {
        return row_set_damaged(e);
    }
    s->lost = (struct slice){NULL, 0};
    s->count = 0;
    s->time_ms = 0;
    arena_reset(&s->arena);
    struct row_head head;
    int rc = take_changes(s, g, set, e);
    (void)row_head_read(buffer_slice(&s->set), &head);
    if (s->shows_all) {
        s->name = no_name;
        rc = rc == 0 && g->c->gives_all && g->row_count == 0 ? give_set(g, set, e) : rc;
    } else if (rc == 0) {
        rc = show_rows(s, g, head, e);
    }
    if (rc != 0 || s->set.size == 0) {
        return rc;
    }
    if (s->warns && head.count > 1) {
        s->warns = !warn_of_rivals(g, head);
    }
    (void)!bytes_add_u64(&g->next, s->hash);
    (void)!bytes_add_string(&g->next, s->name.data, s->name.size);
    (void)!buffer_append(&g->next, s->set.data, s->set.size);
    if (!g->c->gives_all || g->row_count > 0 || s->shows_all) {
        return 0;
    }
    bool is_added = s->count > 0 && s->name.data == s->added[0].row.name.data;
    struct change_version v;
    return is_added && change_read_version(s->added[0].row.value, &v) ? give(s, g, &v, 0, true, e)
                                                                      : give_again(s, g, set, e);
}

static int run(struct stage_chunk *c, struct error *e)
{
    const struct settings *settings = &c->stage->settings;
    struct shown s = {
        .is_producer = settings_flag(settings, "is_producer"),
        .tells_time = settings_flag(settings, "tells_time"),
        .warns = settings_flag(settings, "warns"),
        .keeps_history = settings_flag(settings, "keeps_history"),
        .deletes_first = settings_flag(settings, "deletes_first"),
        .shows_time = settings_flag(settings, "shows_time"),
        .shows_all = settings_flag(settings, "shows_all"),
        .deletions.max = SIZE_MAX / 2,
        .set.max = SIZE_MAX / 2,
    };
    check(!s.deletes_first || !(s.is_producer || s.tells_time));
    int rc = groups_run(c, run_group, &s, e);
    rc = rc == 0 && s.deletions.size > 0 ? give_deletions(&s, c, e) : rc;
    buffer_deinit(&s.deletions);
    row_writer_deinit(&s.writer);
    buffer_deinit(&s.set);
    arena_deinit(&s.arena);
    memory_free(s.added);
    return rc;
}

const struct stage_ops stage_shown = {
    .name = "shown",
    .form_of = changes_form_of_shown,
    .run = run,
    .can_give_all = groups_can_give_all,
    .is_idle = groups_are_idle,
    .gone_until = groups_gone_until,
    .pack_figures = groups_pack_figures,
};
