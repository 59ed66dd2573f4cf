/*
 * A group (operators/changes/groups.h) keeps the numbers of struct stored_row as varints, and then
 * the row's JSON. The note of a shard has the generation that has begun last.
 */
#include "connectors/postgres/follow/table_stage.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/min_max.h"
#include "base/search.h"
#include "connectors/postgres/follow/change_line.h"
#include "operators/changes/groups.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/msgpack_short.h"
#include "pipeline/data/varint.h"
#include "pipeline/script/dead_letter.h"
#include "pipeline/stage/state_form.h"

struct stored_row {
    uint64_t generation; /* of its last change */
    uint64_t copies;     /* only a table without a key has more than one */
    uint64_t unseen;     /* of the copies: those that no line of that generation has brought */
    uint64_t time;       /* its event time plus 1; 0: it has none */
    struct slice text;
};

struct generation_end {
    uint64_t generation;
    uint64_t at_ms;
};

struct table_run {
    bool needs_time;
    bool gives_versions;
    uint64_t begun; /* the last generation that begins in this epoch; or 0 */
    uint64_t ended; /* likewise */
    struct buffer text;
    struct buffer merged;

    /* With gives_versions. */
    struct generation_end *ends; /* of this epoch, ascending */
    uint32_t end_count;
    uint32_t end_capacity;
    uint64_t version_count;
    uint64_t at_ms; /* of the row's last line, like the next */
    bool is_of_snapshot;
    uint64_t given_time; /* of its last version, as in a stored row; 0: that was a delete */
    struct buffer given; /* the text of that version */
};

static bool read_row(struct slice kept, struct stored_row *row)
{
    struct reader in = reader_of(kept);
    row->generation = varint_read(&in);
    row->copies = varint_read(&in);
    row->unseen = varint_read(&in);
    row->time = varint_read(&in);
    row->text = reader_bytes(&in, reader_left(&in));
    return row->text.size > 0 && row->unseen <= row->copies;
}

static void write_row(const struct stored_row *row, struct buffer *into)
{
    const uint64_t numbers[] = {row->generation, row->copies, row->unseen, row->time};
    varint_add(into, numbers, sizeof numbers / sizeof *numbers);
    (void)!buffer_append(into, row->text.data, row->text.size);
}

static struct pg_line read_entry(struct slice value)
{
    struct reader in = reader_of(value);
    struct pg_line line = {.op = (enum pg_op)reader_u8(&in)};
    line.generation = varint_read(&in);
    uint64_t at = varint_read(&in);
    line.at_ms = at / 2;
    line.is_of_snapshot = at % 2 == 1;
    line.unchanged = change_read_string(&in);
    line.row = reader_bytes(&in, reader_left(&in));
    return line;
}

/* --- applying lines --- */

/* @return NULL, or why the row cannot be kept */
static const char *take_text(struct table_run *t, struct stored_row *row,
                             const struct pg_line *line)
{
    struct slice text = line->row;
    if (line->unchanged.size > 0) {
        if (row->copies == 0) {
            return "an update has left out large values of a row that the job does not have; "
                   "--reread with the table's name brings the row back";
        }
        buffer_clear(&t->merged);
        pg_merge_rows(line, row->text, &t->merged);
        text = buffer_slice(&t->merged);
        if (t->merged.failed) {
            return "the row is larger than 15 MiB; leave a column out with the option columns";
        }
    }
    buffer_clear(&t->text); /* the entry's bytes last only until the next step */
    (void)!buffer_append(&t->text, text.data, text.size);
    row->text = buffer_slice(&t->text);
    row->time = 0;
    return NULL;
}

/* @return as take_text */
static const char *apply_line(struct table_run *t, struct stored_row *row,
                              const struct pg_line *line)
{
    if (row->generation != line->generation) {
        row->generation = line->generation;
        row->unseen = row->copies;
    }
    if (line->op == PG_OP_DELETE) {
        row->copies -= row->copies > 0;
        row->unseen -= row->unseen > row->copies;
        return NULL;
    }
    const char *fault = take_text(t, row, line);
    if (line->op == PG_OP_PUT || fault != NULL) {
        row->copies = fault == NULL;
        row->unseen = 0;
    } else if (row->unseen > 0) {
        row->unseen--;
    } else {
        row->copies++;
    }
    return fault;
}

/* A retry may bring the time of an older version. It brings that version too. */
static bool is_of_version(struct table_run *t, const struct stored_row *row,
                          const struct pg_line *time)
{
    if (time->row.size == 0 || row->copies == 0) {
        return true;
    }
    buffer_clear(&t->merged);
    pg_merge_rows(time, row->text, &t->merged);
    return slice_equal(buffer_slice(&t->merged), row->text);
}

static uint64_t count_given(const struct table_run *t, const struct stored_row *row)
{
    return t->needs_time && row->time == 0 ? 0 : row->copies;
}

/* Give a version if the lines so far have changed the row. The row gets that version's time. */
static int give_version(struct table_run *t, struct group *g, struct stored_row *row,
                        struct error *e)
{
    bool is_there = count_given(t, row) > 0;
    if (is_there == (t->given_time > 0) &&
        (!is_there || slice_equal(row->text, buffer_slice(&t->given)))) {
        row->time = t->given_time;
        return 0;
    }
    uint64_t time =
        is_there && row->time > t->given_time ? row->time : max_u64(t->at_ms + 1, t->given_time);
    bool is_found = t->is_of_snapshot && t->given_time == 0;
    row->time = t->given_time = is_there ? time : 0;
    buffer_clear(&t->given);
    (void)!buffer_append(&t->given, row->text.data, row->text.size);
    char rank[sizeof(uint64_t) * 2 * 3 + 1]; /* with the clock, it still grows after an import */
    snprintf(rank, sizeof rank, "%012" PRIx64 "%010" PRIx64 "%010" PRIx64,
             (uint64_t)g->c->task->clock_ms, g->c->h->epoch.number, t->version_count++);
    struct mill_cell cells[] = {
        cell_bytes(MILL_STRING, slice_of(rank)),
        is_there ? cell_bytes(MILL_RECORD, row->text) : cell_of_msgpack(MSGPACK_NIL_VALUE),
    };
    return group_give(
        g,
        &(struct group_row){.time_ms = time - 1, .cells = cells, .cell_count = 2, .left = is_found},
        e);
}

/* @return the first end of this epoch that drops the row; NULL: there is none */
static const struct generation_end *find_end(const struct table_run *t,
                                             const struct stored_row *row)
{
    uint32_t count = SEARCH_COUNT(i, t->end_count, t->ends[i].generation <= row->generation);
    return count < t->end_count ? &t->ends[count] : NULL;
}

/* Before a line, give what the last one has made. Then give the delete of a TRUNCATE between the
 * two, which the other copies apply only after all lines. */
static int give_until(struct table_run *t, struct group *g, struct stored_row *row,
                      const struct pg_line *line, struct error *e)
{
    int rc = give_version(t, g, row, e);
    const struct generation_end *end = find_end(t, row);
    if (rc == 0 && end != NULL && end->generation <= line->generation && end->at_ms < line->at_ms) {
        row->copies = row->unseen = 0;
        t->at_ms = end->at_ms;
        rc = give_version(t, g, row, e);
    }
    t->at_ms = line->at_ms;
    t->is_of_snapshot = line->is_of_snapshot;
    return rc;
}

static int apply_change(struct table_run *t, struct group *g, struct stored_row *row,
                        const struct pg_line *line, struct error *e)
{
    int rc = t->gives_versions ? give_until(t, g, row, line, e) : 0;
    const char *fault = rc == 0 ? apply_line(t, row, line) : NULL;
    return fault == NULL ? rc : dead_letter_of_key(g->c->h, g->c->task->stage, g->key, fault, e);
}

static int apply_entries(struct table_run *t, struct group *g, struct stored_row *row,
                         struct error *e)
{
    int rc = 0;
    for (; rc == 0 && g->changes.at != NULL; rc = rc == 0 ? group_step(g, e) : rc) {
        struct pg_line line = read_entry(g->changes.at->new);
        if ((int)line.op == PG_ENTRY_TIME) {
            row->time = is_of_version(t, row, &line) ? line.generation + 1 : row->time;
        } else if (line.op == PG_OP_BEGIN) {
            g->times.note.bound_ms = (int64_t)line.generation;
        } else if (line.op != PG_OP_END) {
            rc = apply_change(t, g, row, &line, e);
        }
    }
    return rc;
}

/* A row that was imported from another job may have any generation. */
static void drop_unseen(const struct table_run *t, struct stored_row *row)
{
    uint64_t newest = t->begun > t->ended ? t->begun : t->ended;
    bool is_current = row->generation >= t->ended && row->generation <= newest;
    row->copies = is_current ? row->copies - row->unseen : 0;
    row->unseen = 0;
}

/* --- giving rows --- */

static int give_difference(const struct table_run *t, struct group *g, const struct stored_row *old,
                           const struct stored_row *new, struct error *e)
{
    uint64_t before = count_given(t, old);
    uint64_t now = count_given(t, new);
    bool is_same = old->time == new->time &&slice_equal(old->text, new->text);
    uint64_t same = !is_same ? 0 : before < now ? before : now;
    struct mill_cell cell = cell_bytes(MILL_RECORD, new->text);
    int rc = 0;
    for (uint64_t i = g->c->gives_all ? 0 : same; rc == 0 && (i < now || i < before); i++) {
        char number[sizeof i];
        bytes_put_u64(number, i);
        struct group_row row = {
            .id = {number, i == 0 ? 0 : sizeof number},
            .time_ms = new->time - (new->time > 0),
            .cells = &cell,
            .cell_count = 1,
            .is_again = i < same,
            .is_first = i >= before,
        };
        rc = i < now ? group_give(g, &row, e) : group_withdraw(g, g->window, row.id, e);
    }
    return rc;
}

static int run_group(void *context, struct group *g, struct error *e)
{
    struct table_run *t = context;
    struct stored_row old = {.copies = 0};
    if (g->stored.size > 0 && !read_row(g->stored, &old)) {
        return row_set_damaged(e);
    }
    struct stored_row row = old;
    int rc = apply_entries(t, g, &row, e);
    if (t->ended != 0) {
        drop_unseen(t, &row);
    }
    if (row.copies > 0) {
        write_row(&row, &g->next);
    }
    return rc == 0 ? give_difference(t, g, &old, &row, e) : rc;
}

static int run_versions(void *context, struct group *g, struct error *e)
{
    struct table_run *t = context;
    struct stored_row row = {.text = {"", 0}};
    if (g->stored.size > 0 && !read_row(g->stored, &row)) {
        return row_set_damaged(e);
    }
    t->at_ms = 0;
    t->is_of_snapshot = false;
    t->given_time = row.time;
    buffer_clear(&t->given);
    (void)!buffer_append(&t->given, row.text.data, row.text.size);
    int rc = apply_entries(t, g, &row, e);
    rc = rc == 0 ? give_version(t, g, &row, e) : rc;
    if (rc == 0 && t->ended != 0) {
        const struct generation_end *end = find_end(t, &row);
        t->at_ms = (end != NULL ? end : &t->ends[t->end_count - 1])->at_ms;
        drop_unseen(t, &row);
        rc = give_version(t, g, &row, e);
    }
    if (row.copies > 0) {
        write_row(&row, &g->next);
    }
    return rc;
}

/* The first entries of the shard say whether a generation ends, so that all rows must be read. */
static int find_bounds(struct table_run *t, const struct stage_task *task, struct error *e)
{
    struct merge m;
    const struct shuffle_entry *entry = NULL;
    int rc = merge_open(&m, task->shuffles, task->worker_count, task->shard, e);
    if (rc != 0) {
        return rc;
    }
    while ((rc = merge_next(&m, &entry, e)) == 1) {
        struct pg_line line = read_entry((struct slice){entry->cell.ptr + 1, entry->cell.len - 1});
        if (line.op != PG_OP_BEGIN && line.op != PG_OP_END) {
            break;
        }
        *(line.op == PG_OP_BEGIN ? &t->begun : &t->ended) = line.generation;
        if (line.op == PG_OP_END && t->gives_versions) {
            t->ends = memory_room(t->ends, t->end_count, &t->end_capacity, sizeof *t->ends);
            t->ends[t->end_count++] = (struct generation_end){line.generation, line.at_ms};
        }
    }
    merge_close(&m);
    return rc < 0 ? rc : 0;
}

static int run(struct stage_chunk *c, struct error *e)
{
    struct table_run t = {.needs_time = settings_flag(&c->stage->settings, "needs_time"),
                          .gives_versions = settings_flag(&c->stage->settings, "gives_versions"),
                          .given.max = SIZE_MAX / 2,
                          .text.max = SIZE_MAX / 2,
                          .merged.max = LIMIT_TABLE_ROW_BYTES_MAX};
    int rc = find_bounds(&t, c->task, e);
    if (rc == 0) {
        rc = (t.ended != 0 ? groups_run_all
                           : groups_run)(c, t.gives_versions ? run_versions : run_group, &t, e);
    }
    memory_free(t.ends);
    buffer_deinit(&t.given);
    buffer_deinit(&t.text);
    buffer_deinit(&t.merged);
    return rc;
}

/* --- from outside --- */

uint64_t pg_table_generation(struct store *store, uint16_t operator_number)
{
    struct group_note note;
    struct state_place first = {store, operator_number, .shard = 0};
    (void)group_note_read(&first, &note, NULL); /* the stage reports damage */
    return (uint64_t)note.bound_ms;
}

static int show(const struct state_subject *s, const struct key_state *k, struct state_shown *into,
                struct error *e)
{
    struct stored_row row;
    struct slice kept;
    uint64_t indexed_ms = 0;
    uint8_t flags = 0;
    if (k->count != 1 || !group_read_value(k->items[0].value, &flags, &indexed_ms, &kept) ||
        !read_row(kept, &row)) {
        return state_form_damaged(s, e);
    }
    mill_pack_record(&into->value, row.text.data, row.text.size);
    if (row.copies > 1) {
        mill_pack_number(state_shown_more(into, "copies"), (double)row.copies);
    }
    return 0;
}

static bool shows_rows(const struct state_subject *s)
{
    (void)s;
    return true;
}

static const struct state_form *form_of(const char *kind)
{
    static const struct state_form form = {
        .areas = AREA_BIT(AREA_GROUP), .show = show, .shows_rows = shows_rows};
    return strcmp(kind, "postgres_table") == 0 ? &form : NULL;
}

const struct stage_ops stage_postgres_table = {
    .name = "postgres_table",
    .form_of = form_of,
    .run = run,
    .can_give_all = groups_can_give_all,
    .is_idle = groups_are_idle,
};
