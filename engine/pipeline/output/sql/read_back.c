#include "pipeline/output/sql/read_back.h"

#include <strings.h>

#include "pipeline/data/json/json.h"
#include "pipeline/data/sort.h"
#include "pipeline/output/outbox_rows.h"
#include "pipeline/output/sql/schema.h"
#include "pipeline/output/sync/sync_request.h"

#define ROWS_AT_ONCE 16384

/* Reads the columns as the next transaction would. columns_deinit is needed in any case. */
static int read_columns(struct sql_output *o, struct columns *c, struct error *e)
{
    const struct remote *r = &o->database.remote;
    OWNED_TEXTS written = {0};
    columns_init(c, &r->base.graph->settings);
    int rc = dialect_run(o, "SELECT columns FROM tidemill_marks WHERE output = $1",
                         (const char *[]){r->name, NULL}, &written, e);
    return rc == 0 ? schema_read(o, c, written.count > 0 ? written.items[0] : "", e) : rc;
}

/* --- the job's rows --- */

/* What a row is compared by. */
struct shape {
    bool sent[LIMIT_TABLE_COLUMNS_MAX];
    bool must_differ; /* the table cannot have the row as it is, so only the key is sent */
};

static void find_key_shape(const struct columns *c, struct shape *s)
{
    for (uint32_t i = 0; i < c->count; i++) {
        s->sent[i] = c->items[i].is_key;
    }
    s->must_differ = true;
}

static void find_shape(const struct columns *c, const struct row_batch_row *row, struct shape *s)
{
    row_batch_find_sent(c, row, false, s->sent);
    s->must_differ = row->refusal != NULL || row->deletes;
    for (uint32_t i = 0; i < c->count; i++) {
        const struct column *column = &c->items[i];
        bool is_absent = column->sql_type == NULL;
        s->must_differ =
            s->must_differ || (is_absent && row_batch_cell(row, i)->kind != MILL_EMPTY);
        s->sent[i] =
            column->is_key || (s->sent[i] && !is_absent && (column->traits & TRAIT_GENERATED) == 0);
    }
    if (s->must_differ) {
        find_key_shape(c, s);
    }
}

/* Outside its strings, a computed default has a call, or a word such as CURRENT_DATE. */
static bool is_computed(const char *sql)
{
    static const char *const words[] = {"current_", "localtime", "user"};
    bool is_in_string = false;
    bool is = false;
    for (const char *at = sql; *at != '\0' && !is; at++) {
        is_in_string = is_in_string != (*at == '\'');
        is = !is_in_string && at[1] == '(' && strchr("(+-*/|", *at) == NULL;
        for (size_t i = 0; i < sizeof words / sizeof *words && !is_in_string; i++) {
            is = is || strncasecmp(at, words[i], strlen(words[i])) == 0;
        }
    }
    return is;
}

static bool has_known_default(const struct column *column)
{
    return (column->traits & (TRAIT_GENERATED | TRAIT_HIDDEN_DEFAULT)) == 0 &&
           !is_computed(column->fallback);
}

struct lookup {
    struct sql_output *output;
    struct sync_comparison *comparison;
    struct row_batch batch;
    struct column *compared; /* room for a copy of the columns */
    struct arena arena;
};

static int ask_table(struct lookup *l, const struct shape *s, struct read_back_rows *r,
                     struct error *e)
{
    struct columns compared = *l->batch.columns;
    compared.items = l->compared;
    for (uint32_t i = 0; i < compared.count; i++) {
        struct column *column = &compared.items[i];
        *column = l->batch.columns->items[i];
        column->is_written = s->sent[i] || (column->is_written && !s->must_differ &&
                                            column->sql_type != NULL && has_known_default(column));
    }
    struct read_back_rows asked = *r;
    asked.columns = &compared;
    asked.sent = s->sent;
    memset(r->found, 0, r->count * sizeof *r->found);
    int rc = compared.has_table ? l->output->dialect->read_back->look_up(l->output, &asked, e) : 0;
    for (uint32_t i = 0; i < r->count; i++) {
        r->found[i].differs = r->found[i].differs || s->must_differ;
        r->rows[i].refusal = NULL;
    }
    return rc;
}

/* Halves the rows around each one that the table cannot take. Such a row is looked up by its key
 * alone, so that the row which the table keeps in its place does not count as extra. */
static int find_rows(struct lookup *l, const struct shape *s, struct read_back_rows r,
                     struct error *e)
{
    int rc = ask_table(l, s, &r, e);
    if (rc != MILL_EREJECTED) {
        return rc;
    }
    if (r.count == 1 && s->must_differ) {
        r.found[0] = (struct sync_found){.differs = true};
        return 0;
    }
    if (r.count == 1) {
        struct shape key;
        find_key_shape(l->batch.columns, &key);
        return find_rows(l, &key, r, e);
    }
    struct read_back_rows rest = r;
    r.count /= 2;
    rest.count -= r.count;
    rest.rows += r.count;
    rest.found += r.count;
    rc = find_rows(l, s, r, e);
    return rc == 0 ? find_rows(l, s, rest, e) : rc;
}

struct sorted_row {
    uint64_t shape; /* a hash of it */
    uint32_t index;
};

static int compare_shapes(const void *left, const void *right)
{
    const struct sorted_row *a = left;
    const struct sorted_row *b = right;
    if (a->shape != b->shape) {
        return a->shape < b->shape ? -1 : 1;
    }
    return (a->index > b->index) - (a->index < b->index);
}

/* @param first  rows of one shape */
static int compare_rows(struct lookup *l, const struct sorted_row *first, uint32_t count,
                        struct error *e)
{
    struct shape s;
    OWNED struct row_batch_row *rows = memory_alloc(count * sizeof *rows);
    OWNED struct sync_found *found = memory_alloc(count * sizeof *found);
    find_shape(l->batch.columns, &l->batch.rows[first->index], &s);
    for (uint32_t i = 0; i < count; i++) {
        rows[i] = l->batch.rows[first[i].index];
        rows[i].refusal = NULL;
    }
    struct read_back_rows r = {&l->batch, .rows = rows, .count = count, .found = found,
                               .arena = &l->arena};
    int rc = find_rows(l, &s, r, e);
    for (uint32_t i = 0; i < count && rc == 0; i++) {
        rc = sync_comparison_take_row(l->comparison, rows[i].bytes, &found[i], e);
    }
    arena_reset(&l->arena);
    return rc;
}

static int compare_batch(struct lookup *l, struct error *e)
{
    struct row_batch *b = &l->batch;
    row_batch_finish(b);
    OWNED struct sorted_row *sorted = memory_zero(b->count + 1, sizeof *sorted);
    bool is_sorted = true;
    for (uint32_t i = 0; i < b->count; i++) {
        struct shape s;
        find_shape(b->columns, &b->rows[i], &s);
        sorted[i] = (struct sorted_row){hash_tagged(s.must_differ, s.sent, b->columns->count), i};
        is_sorted = is_sorted && sorted[i].shape == sorted[0].shape;
    }
    if (!is_sorted) {
        sort_array(sorted, b->count, sizeof *sorted, compare_shapes);
    }
    int rc = 0;
    for (uint32_t at = 0, end = 0; at < b->count && rc == 0; at = end) {
        while (end < b->count && sorted[end].shape == sorted[at].shape && end - at < ROWS_AT_ONCE) {
            end++;
        }
        rc = compare_rows(l, &sorted[at], end - at, e);
    }
    row_batch_clear(b);
    return rc;
}

static int look_up(struct remote *r, const struct publication *p, struct sync_comparison *c,
                   struct error *e)
{
    struct sql_output *o = (struct sql_output *)r;
    struct columns columns;
    struct outbox_rows rows;
    struct slice row;
    OWNED struct column *compared = memory_zero(LIMIT_TABLE_COLUMNS_MAX, sizeof *compared);
    struct lookup l = {o, c, .compared = compared};
    int rc = outbox_rows_open(&rows, p, e);
    int read = read_columns(o, &columns, rc == 0 ? e : NULL);
    rc = rc == 0 ? read : rc;
    row_batch_init(&l.batch, &columns, p->manifest->is_keyed);
    l.batch.keeps_digits = o->dialect->keeps_digits;
    while (rc == 0 && (rc = outbox_rows_next(&rows, &row, e)) == 1) {
        row_batch_add(&l.batch, row);
        rc = row_batch_is_full(&l.batch) ? compare_batch(&l, e) : 0;
    }
    rc = rc == 0 ? compare_batch(&l, e) : rc;
    outbox_rows_close(&rows);
    row_batch_deinit(&l.batch);
    columns_deinit(&columns);
    arena_deinit(&l.arena);
    return rc;
}

/* --- the table's keys --- */

static int take_key(void *comparison, struct slice key, bool is_open, struct error *e)
{
    return sync_comparison_take_key(comparison, key, !is_open, e);
}

/* Texts do not sort as their times do. @return NULL: the table does not tell a row's window */
static const struct column *find_window_start(const struct columns *c)
{
    const struct column *start = columns_find(c, slice_of(columns_of_window[0]));
    bool is_usable = start != NULL && start->sql_type != NULL && start->is_written &&
                     start->type != COLUMN_STRING && start->type != COLUMN_JSON;
    return is_usable ? start : NULL;
}

/* The bound is converted like a window's start, which may cut it to a date. So the query asks for
 * what is after the last millisecond that is not open. */
static int list_table(struct sql_output *o, struct columns *c, int64_t open_from_ms,
                      struct sync_comparison *comparison, struct error *e)
{
    const struct read_back_ops *ops = o->dialect->read_back;
    bool has_bound = open_from_ms != SYNC_NONE_FINAL && open_from_ms != SYNC_ANY_FINAL;
    const struct column *start = has_bound ? find_window_start(c) : NULL;
    bool sent[LIMIT_TABLE_COLUMNS_MAX] = {false};
    OWNED struct mill_cell *cells = memory_zero(c->count, sizeof *cells);
    OWNED char *is_open = memory_text(open_from_ms == SYNC_NONE_FINAL ? "1" : "0");
    comparison->lacks_windows = has_bound && start == NULL;
    if (start != NULL) {
        sent[start - c->items] = true;
        cells[start - c->items] = cell_number((double)(open_from_ms - 1));
        struct statement_rows one = {sent, ""};
        OWNED char *name = statement_for(c, &one, "<s|t.%n>");
        OWNED char *bound = statement_for(c, &one, ops->bound);
        memory_free(is_open);
        is_open = text_format("CASE WHEN %s > %s THEN 1 ELSE 0 END", name, bound);
    }
    OWNED char *key = statement_build(c, ops->key);
    OWNED char *from = statement_build(c, "%t t WHERE <k AND |t.%n IS NOT NULL>");
    OWNED char *query = text_format("SELECT %s, %s FROM %s", key, is_open, from);
    struct row_batch batch;
    struct row_batch_row row = {.cells = cells, .width = c->count};
    row_batch_init(&batch, c, false);
    struct read_back_rows bound = {&batch, c, sent, &row, 1, NULL, NULL};
    int rc = ops->list(o, query, start != NULL ? &bound : NULL, take_key, comparison, e);
    row_batch_deinit(&batch);
    return rc;
}

static int list_keys(struct remote *r, int64_t open_from_ms, struct sync_comparison *comparison,
                     struct error *e)
{
    struct sql_output *o = (struct sql_output *)r;
    struct columns c;
    int rc = read_columns(o, &c, e);
    rc = rc == 0 && c.has_table ? list_table(o, &c, open_from_ms, comparison, e) : rc;
    columns_deinit(&c);
    return rc;
}

/* --- the rows of some keys --- */

static int run_for_list(struct sql_output *o, const char *statement, struct buffer *list,
                        struct sync_saved *saved, struct error *e)
{
    check(buffer_append(list, "]", sizeof "]") == 0);
    int rc = saved != NULL
                 ? o->dialect->read_back->save(o, statement, list->data, saved, e)
                 : o->dialect->run(o, statement, (const char *[]){list->data}, 1, NULL, e);
    buffer_clear(list);
    return rc;
}

/* @param saved  gets the rows; NULL: the statement has none */
static int run_for_keys(struct sql_output *o, const char *pattern, const struct spool *keys,
                        struct sync_saved *saved, struct error *e)
{
    size_t list_bytes = o->dialect->read_back->keys_bytes;
    struct columns c;
    bool sent[LIMIT_TABLE_COLUMNS_MAX];
    int rc = read_columns(o, &c, e);
    for (uint32_t i = 0; i < c.count; i++) {
        sent[i] = c.items[i].is_key;
    }
    OWNED char *statement = rc == 0 && c.has_table
                                ? statement_for(&c, &(struct statement_rows){sent, ""}, pattern)
                                : NULL;
    columns_deinit(&c);
    OWNED_BUFFER list = {.max = SIZE_MAX / 2};
    OWNED_SPOOL_READER in = {.spool = keys};
    while (rc == 0 && statement != NULL && (rc = spool_next(&in, e)) == 1) {
        json_add_text(&list, list.size == 0 ? "[" : ",");
        mill_json_raw(&list, in.entry.data, in.entry.size);
        rc = list.size >= list_bytes ? run_for_list(o, statement, &list, saved, e) : 0;
    }
    return rc == 0 && list.size > 0 ? run_for_list(o, statement, &list, saved, e) : rc;
}

static int save_rows(struct remote *r, const struct spool *keys, struct sync_saved *saved,
                     struct error *e)
{
    struct sql_output *o = (struct sql_output *)r;
    return run_for_keys(o, o->dialect->read_back->selection, keys, saved, e);
}

static int remove_keys(struct remote *r, const struct spool *keys, struct error *e)
{
    struct sql_output *o = (struct sql_output *)r;
    return run_for_keys(o, o->dialect->read_back->removal, keys, NULL, e);
}

static int list_marks(struct remote *r, struct texts *names, struct error *e)
{
    return dialect_run((struct sql_output *)r, "SELECT output FROM tidemill_marks", NULL, names, e);
}

static bool may_be_same(const struct graph_output *own, const char *other,
                        const struct graph_output *output)
{
    (void)output;
    return sync_tables_may_be_one(own->target, other);
}

const struct sync_reader read_back_reader = {
    look_up, list_keys, save_rows, remove_keys, list_marks, may_be_same, true,
};
