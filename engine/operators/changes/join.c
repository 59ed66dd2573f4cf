/*
 * Joins of changing rows. A group keeps the rows of both sides in sets (row_set.h):
 *
 *     the right set as a string, the left set
 *
 * The changes of the right side come first, and wait in a spool while those of the left side pass.
 * A side is read only if the other one has changed. So neither side has to fit into memory.
 *
 * A pair's id is made of the ids of its rows, each with its size as a u16; a missing row has the
 * size 0. Its cells are the left and the right value.
 *
 * Events that are joined with current rows come as a third side, and are not kept. The current rows
 * are then the right side, whatever the script calls them.
 *
 * A row that running() has forgotten comes as CHANGE_SETTLED. It leaves its set, and its pairs are
 * forgotten in turn. In a cluster, its last version may come in the same epoch.
 *
 * A row that a refresh gives with other fields comes as CHANGE_REPEATED. It replaces the stored
 * one, and its pairs go on as unchanged.
 */
#include "base/spool.h"
#include "operators/changes/changes_form.h"
#include "operators/changes/groups.h"
#include "operators/changes/misses.h"
#include "pipeline/data/cell.h"
#include "pipeline/stage/changes/ledger.h"
#include "pipeline/stage/join_watch.h"

static const struct slice right_tag = {"\1", 1};
static const struct slice left_tag = {"\2", 1};
static const struct slice events_tag = {"\3", 1};

/* A row of one side, before and after the epoch. */
struct side_row {
    struct slice id;
    struct change_version was; /* value empty: it was not there */
    struct change_version is;
    bool is_changed;
    bool is_restated;           /* only in which fields it has */
    bool is_forgotten;          /* after `is`, if it has that version */
    const struct carried *from; /* of an event; else NULL */
};

struct join {
    struct group *g;
    bool keeps_left;
    bool keeps_right;
    bool has_left_time;  /* a pair has the time of its left row, and not the later one */
    bool may_come_again; /* a row that comes as new may have the id of one that is kept */
    bool expects_rows;   /* an event whose row comes just after it is worth a warning */
    struct row_writer writer;
    struct buffer id;
    struct buffer right;

    /* Of the group. */
    struct slice old_right;
    struct spool changed; /* right rows */
    struct spool all;     /* ...with the unchanged ones, once is_loaded */
    bool is_loaded;
};

static const struct side_row no_row = {.id = {"", 0}};

static bool read_version(struct slice bytes, struct change_version *v)
{
    *v = (struct change_version){.value = {"", 0}};
    return bytes.data == NULL || change_read_version(bytes, v);
}

static int read_change(const struct row_change *c, struct side_row *row, struct error *e)
{
    *row = (struct side_row){.id = row_change_name(c, 1), .is_changed = true};
    row->is_restated = c->is_restated;
    row->is_forgotten = c->is_settled && !c->is_event;
    return read_version(c->old, &row->was) && read_version(c->new, &row->is) ? 0
                                                                             : row_set_damaged(e);
}

static int read_stored(struct row stored, struct side_row *row, struct error *e)
{
    *row = (struct side_row){.id = stored.name};
    bool is_sound = change_read_version(stored.value, &row->is);
    row->was = row->is;
    return is_sound ? 0 : row_set_damaged(e);
}

static int write_change(struct join *j, const struct side_row *row, const struct row_change *c,
                        struct error *e)
{
    if (!row->is_forgotten) {
        return row_writer_change(&j->writer, row->id, c->delta, c->new, e);
    }
    return c->delta > 0 ? 0
                        : row_writer_change(&j->writer, row->id, -1, (struct slice){NULL, 0}, e);
}

/* --- pairs --- */

static struct slice id_of(struct join *j, const struct side_row *left, const struct side_row *right)
{
    buffer_clear(&j->id);
    (void)!bytes_add_u16(&j->id, (uint16_t)left->id.size);
    (void)!buffer_append(&j->id, left->id.data, left->id.size);
    (void)!bytes_add_u16(&j->id, (uint16_t)right->id.size);
    (void)!buffer_append(&j->id, right->id.data, right->id.size);
    return buffer_slice(&j->id);
}

/* If only one side has windows, its rows bring their own. */
static struct change_window window_of(const struct join *j, const struct change_version *left,
                                      const struct change_version *right)
{
    return j->g->window.end_ms != 0   ? j->g->window
           : left->window.end_ms != 0 ? left->window
                                      : right->window;
}

static struct mill_cell cell_of(const struct change_version *v)
{
    return v->value.size == 0 ? (struct mill_cell){.kind = MILL_EMPTY} : cell_of_msgpack(v->value);
}

static bool has_new_version(const struct side_row *row)
{
    return row->is_changed && !row->is_restated;
}

/* @param was  whether the pair existed before the epoch */
static int give(struct join *j, const struct side_row *left, const struct side_row *right, bool was,
                struct error *e)
{
    const struct mill_cell cells[] = {cell_of(&left->is), cell_of(&right->is)};
    bool takes_left_time =
        j->has_left_time ? left != &no_row : left->is.time_ms > right->is.time_ms;
    struct group_row row = {
        .id = id_of(j, left, right),
        .window = window_of(j, &left->is, &right->is),
        .time_ms = takes_left_time ? left->is.time_ms : right->is.time_ms,
        .cells = cells,
        .cell_count = 2,
        .is_again = was && !has_new_version(left) && !has_new_version(right),
        .is_restated = left->is_restated || right->is_restated,
        .is_first = !was && !j->may_come_again,
        .is_last = left->is_forgotten || right->is_forgotten,
        .from = left->from,
    };
    return group_give(j->g, &row, e);
}

/* Give or withdraw a pair. @param was, is  whether it exists before and after the epoch */
static int follow(struct join *j, const struct side_row *left, const struct side_row *right,
                  bool was, bool is, struct error *e)
{
    struct change_window old = window_of(j, &left->was, &right->was);
    struct change_window new = window_of(j, &left->is, &right->is);
    bool has_moved = old.end_ms != new.end_ms || old.start_ms != new.start_ms;
    bool is_new = !was || left->is_changed || right->is_changed;
    if (was && !is && (left->is_forgotten || right->is_forgotten)) {
        return ledgers_forget_row(j->g->c, j->g->key, old, id_of(j, left, right), e);
    }
    int rc = was && (!is || has_moved) ? group_withdraw(j->g, old, id_of(j, left, right), e) : 0;
    return rc == 0 && is && (is_new || j->g->c->gives_all) ? give(j, left, right, was, e) : rc;
}

static bool was_there(const struct side_row *row)
{
    return row->was.value.size > 0;
}

static bool is_there(const struct side_row *row)
{
    return row->is.value.size > 0;
}

/* --- the right side --- */

/* An entry of a spool is the struct, and then the bytes of its id and of its new value. Of the old
 * value, only the size is needed. */
static int add_row(struct spool *rows, const struct side_row *row, struct error *e)
{
    struct buffer *entry = spool_begin(rows);
    (void)!buffer_append(entry, row, sizeof *row);
    (void)!buffer_append(entry, row->id.data, row->id.size);
    (void)!buffer_append(entry, row->is.value.data, row->is.value.size);
    return spool_end(rows, e);
}

/* @return as spool_next */
static int next_row(struct spool_reader *rows, struct side_row *row, struct error *e)
{
    int rc = spool_next(rows, e);
    if (rc == 1) {
        memcpy(row, rows->entry.data, sizeof *row);
        row->id.data = rows->entry.data + sizeof *row;
        row->was.value.data = NULL;
        row->is.value.data = row->id.data + row->id.size;
    }
    return rc;
}

static int take_right(struct join *j, struct error *e)
{
    struct group *g = j->g;
    struct row_place place = row_place_tagged(j->g->place, right_tag);
    buffer_clear(&j->right);
    struct row_wants wants = row_wants_for_walks(j->old_right);
    if (!change_reader_is_at(&g->changes, right_tag) && !wants.takes_back) {
        return buffer_append(&j->right, j->old_right.data, j->old_right.size);
    }
    int rc = row_writer_open(&j->writer, &place, j->old_right, wants, e);
    for (; rc == 0 && change_reader_is_at(&g->changes, right_tag);
         rc = rc == 0 ? group_step(g, e) : rc) {
        struct side_row row;
        rc = read_change(g->changes.at, &row, e);
        rc = rc == 0 ? write_change(j, &row, g->changes.at, e) : rc;
        rc = rc == 0 ? add_row(&j->changed, &row, e) : rc;
    }
    return row_writer_close(&j->writer, rc, &j->right, e);
}

static int load_right(struct join *j, struct error *e)
{
    if (j->is_loaded) {
        return 0;
    }
    struct row_place place = row_place_tagged(j->g->place, right_tag);
    struct row_cursor cursor;
    OWNED_SPOOL_READER changes = {.spool = &j->changed};
    struct side_row changed = no_row;
    int rc = row_cursor_open(&cursor, &place, j->old_right, (struct slice){"", 0}, e);
    int has_stored = rc == 0 ? row_cursor_next(&cursor, e) : 0;
    int has_changed = next_row(&changes, &changed, e);
    while (rc == 0 && has_stored >= 0 && has_changed >= 0 && has_stored + has_changed > 0) {
        int order = has_stored == has_changed ? slice_compare(changed.id, cursor.row.name)
                                              : has_stored - has_changed;
        struct side_row stored;
        rc = order > 0 ? read_stored(cursor.row, &stored, e) : 0;
        rc = rc == 0 ? add_row(&j->all, order > 0 ? &stored : &changed, e) : rc;
        has_stored = order >= 0 ? row_cursor_next(&cursor, e) : has_stored;
        has_changed = order <= 0 ? next_row(&changes, &changed, e) : has_changed;
    }
    row_cursor_close(&cursor);
    j->is_loaded = true;
    return has_stored < 0 ? has_stored : has_changed < 0 ? has_changed : rc;
}

/* --- the left side --- */

static int meet(struct join *j, const struct side_row *left, struct error *e)
{
    bool needs_all = left->is_changed || j->g->c->gives_all;
    int rc = needs_all ? load_right(j, e) : 0;
    OWNED_SPOOL_READER rights = {.spool = needs_all ? &j->all : &j->changed};
    struct side_row right;
    while (rc == 0 && (rc = next_row(&rights, &right, e)) == 1) {
        rc = follow(j, left, &right, was_there(left) && was_there(&right),
                    is_there(left) && is_there(&right), e);
    }
    if (rc != 0 || !j->keeps_left) {
        return rc;
    }
    return follow(j, left, &no_row, was_there(left) && j->old_right.size == 0,
                  is_there(left) && j->right.size == 0, e);
}

/* Let the stored rows before an id meet the right side, and pass the row with that id.
 * @param until  NULL: all  @param has_row  in and out: as row_cursor_next returns it */
static int meet_stored(struct join *j, struct row_cursor *cursor, const struct slice *until,
                       int *has_row, struct error *e)
{
    int rc = 0;
    while (rc == 0 && *has_row == 1) {
        int order = until == NULL ? -1 : slice_compare(cursor->row.name, *until);
        struct side_row row;
        if (order > 0) {
            break;
        }
        rc = read_stored(cursor->row, &row, e);
        rc = rc == 0 && order < 0 ? meet(j, &row, e) : rc;
        *has_row = rc == 0 ? row_cursor_next(cursor, e) : 0;
    }
    return *has_row < 0 ? *has_row : rc;
}

static int take_left(struct join *j, struct slice old, struct error *e)
{
    struct group *g = j->g;
    struct row_place place = row_place_tagged(j->g->place, left_tag);
    struct row_cursor cursor;
    bool reads_all = j->changed.count > 0 || g->c->gives_all;
    int rc = row_cursor_open(&cursor, &place, old, (struct slice){"", 0}, e);
    int has_row = rc == 0 && reads_all ? row_cursor_next(&cursor, e) : 0;
    int opened = row_writer_open(&j->writer, &place, old, row_wants_for_walks(old), e);
    rc = rc == 0 ? opened : rc;
    for (; rc == 0 && change_reader_is_at(&g->changes, left_tag);
         rc = rc == 0 ? group_step(g, e) : rc) {
        const struct row_change *c = g->changes.at;
        struct side_row row;
        rc = read_change(c, &row, e);
        rc = rc == 0 ? meet_stored(j, &cursor, &row.id, &has_row, e) : rc;
        rc = rc == 0 ? meet(j, &row, e) : rc;
        rc = rc == 0 ? write_change(j, &row, c, e) : rc;
        group_note_fan_out(g, j->all.count);
    }
    rc = rc == 0 ? meet_stored(j, &cursor, NULL, &has_row, e) : rc;
    row_cursor_close(&cursor);
    return row_writer_close(&j->writer, rc, &g->next, e);
}

static int follow_lone_rights(struct join *j, bool had_left, bool has_left, struct error *e)
{
    bool needs_all = had_left != has_left || j->g->c->gives_all;
    int rc = needs_all ? load_right(j, e) : 0;
    OWNED_SPOOL_READER rights = {.spool = needs_all ? &j->all : &j->changed};
    struct side_row right;
    while (rc == 0 && (rc = next_row(&rights, &right, e)) == 1) {
        rc = follow(j, &no_row, &right, was_there(&right) && !had_left,
                    is_there(&right) && !has_left, e);
    }
    return rc;
}

static int take_event(struct join *j, const struct row_change *c, struct error *e)
{
    struct side_row event;
    int rc = read_change(c, &event, e);
    event.from = &c->from;
    rc = rc == 0 ? load_right(j, e) : rc;
    OWNED_SPOOL_READER rights = {.spool = &j->all};
    struct side_row right;
    while (rc == 0 && (rc = next_row(&rights, &right, e)) == 1) {
        right.is.time_ms = 0; /* the pair has the event's time, and its window */
        right.is.window = (struct change_window){0, 0};
        rc = is_there(&right) ? give(j, &event, &right, false, e) : 0;
    }
    group_note_fan_out(j->g, j->all.count);
    return rc == 0 && j->keeps_left && j->right.size == 0 ? give(j, &event, &no_row, false, e) : rc;
}

/* --- the stage --- */

static int take_events(struct join *j, struct error *e)
{
    struct group *g = j->g;
    uint64_t count = 0;
    int rc = 0;
    for (; rc == 0 && change_reader_is_at(&g->changes, events_tag);
         rc = rc == 0 ? group_step(g, e) : rc) {
        rc = take_event(j, g->changes.at, e);
        count++;
    }
    if (j->right.size == 0 && count > 0) {
        misses_note_events(g, count, !j->keeps_left, j->expects_rows);
    } else if (j->right.size > 0 && j->old_right.size == 0) {
        misses_note_first_row(g);
    }
    return rc;
}

static int run_group(void *context, struct group *g, struct error *e)
{
    struct join *j = context;
    struct reader in = reader_of(g->stored);
    j->g = g;
    j->old_right = g->stored.size > 0 ? reader_string(&in) : g->stored;
    spool_clear(&j->changed);
    spool_clear(&j->all);
    j->is_loaded = false;
    struct slice old_left = reader_bytes(&in, reader_left(&in));
    int rc = in.failed ? row_set_damaged(e) : take_right(j, e);
    (void)!bytes_add_string(&g->next, j->right.data, j->right.size);
    size_t left_at = g->next.size;
    rc = rc == 0 ? take_left(j, old_left, e) : rc;
    struct slice left = {g->next.data + left_at, g->next.size - left_at};
    if (j->changed.count > 0) {
        group_note_fan_out(g, row_set_size(left));
    }
    rc =
        rc == 0 && j->keeps_right ? follow_lone_rights(j, old_left.size > 0, left.size > 0, e) : rc;
    rc = rc == 0 ? take_events(j, e) : rc;
    g->next.size = j->right.size + left.size > 0 ? g->next.size : 0;
    return rc == 0 && g->changes.at != NULL ? row_set_damaged(e) : rc;
}

/* The rows of expired windows stay here, though their ledger has forgotten them. After
 * --reset-time, such a window can come again. */
static bool reads_windows(const struct stage_chunk *c)
{
    const struct graph *g = c->h->graph;
    bool reads = false;
    for (uint32_t i = 0; i < g->ledger_count && !reads; i++) {
        reads = g->ledgers[i].reader == c->task->stage && g->ledgers[i].has_windows;
    }
    return reads;
}

static void watch_address(struct join_watch *w, struct slice address, bool is_right)
{
    struct slice key = {address.data + CHANGE_ADDRESS_HEAD_BYTES,
                        address.size - CHANGE_ADDRESS_HEAD_BYTES};
    join_watch_add(w, (struct side_key){key, change_address_window(address).end_ms, is_right});
}

/* A withdrawn key may be one that a reload has just corrected. */
static void watch_change(struct join_watch *w, const struct shuffle_entry *entry)
{
    size_t size = change_address_size((struct slice){entry->key, entry->key_size});
    if (size > 0 && size < entry->key_size && entry->cell.kind == MILL_PACKED &&
        entry->cell.len > 0 && entry->cell.ptr[0] != CHANGE_WITHDRAWN) {
        watch_address(w, (struct slice){entry->key, size}, entry->key[size] == right_tag.data[0]);
    }
}

static void watch_group(struct join_watch *w, struct slice key, struct slice value)
{
    uint8_t flags = 0;
    uint64_t indexed_ms = 0;
    struct slice sets;
    if (change_address_size(key) != key.size ||
        !group_read_value(value, &flags, &indexed_ms, &sets)) {
        return;
    }
    struct reader in = reader_of(sets);
    if (reader_string(&in).size > 0) {
        watch_address(w, key, true);
    }
    if (reader_left(&in) > 0) {
        watch_address(w, key, false);
    }
}

static int run(struct stage_chunk *c, struct error *e)
{
    struct join_layout layout = {
        .read_entry = watch_change,
        .read_stored = watch_group,
        .is_by_time = true,
        .in_lists = true,
        .is_mirrored = settings_flag(&c->stage->settings, "has_right_events"),
    };
    join_watch_run(c, &layout);
    struct join j = {
        .keeps_left = settings_flag(&c->stage->settings, "keeps_left"),
        .keeps_right = settings_flag(&c->stage->settings, "keeps_right"),
        .has_left_time = settings_flag(&c->stage->settings, "has_left_time"),
        .expects_rows = settings_flag(&c->stage->settings, "expects_rows"),
        .may_come_again = reads_windows(c),
        .id.max = SIZE_MAX / 2,
        .right.max = SIZE_MAX / 2,
    };
    spool_init(&j.changed, c->h->options.spill_folder);
    spool_init(&j.all, c->h->options.spill_folder);
    int rc = groups_run(c, run_group, &j, e);
    row_writer_deinit(&j.writer);
    buffer_deinit(&j.id);
    buffer_deinit(&j.right);
    spool_deinit(&j.changed);
    spool_deinit(&j.all);
    return rc;
}

const struct stage_ops stage_changing_join = {
    .name = "changing_join",
    .form_of = changes_form_of_join,
    .run = run,
    .can_give_all = groups_can_give_all,
    .is_idle = groups_are_idle,
    .gone_until = groups_gone_until,
    .pack_figures = groups_pack_figures,
};
