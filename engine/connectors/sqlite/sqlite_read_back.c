#include "connectors/sqlite/sqlite_read_back.h"

#include "connectors/sqlite/sqlite_rows.h"

#define SAME_KEY "<k AND |t.%n = ?%i>"

struct answer {
    struct sync_found *found;
    struct arena *arena;
};

static int take_answer(void *context, struct slice key, bool differs, struct error *e)
{
    const struct answer *a = context;
    (void)e;
    *a->found = (struct sync_found){arena_slice(a->arena, key), differs, {NULL, 0}};
    return 0;
}

/* @param shape  finds a row, and compares it  @param reading  reads a row whole */
static int look_up_row(struct sqlite_rows *rows, const struct sqlite_shape *shape,
                       struct sqlite3_stmt *reading, struct read_back_rows *r, uint32_t index,
                       struct error *e)
{
    struct row_batch_row *row = &r->rows[index];
    struct answer a = {&r->found[index], r->arena};
    sqlite_rows_bind(rows, row, shape);
    if (row->refusal != NULL) {
        return error_set(e, MILL_EREJECTED, "%s", row->refusal);
    }
    int rc = sqlite_each_row(rows->client, shape->main, take_answer, &a, e);
    if (rc != 0 || !a.found->differs) {
        return rc;
    }
    struct sqlite_shape whole = {shape->sent, NULL, reading};
    sqlite_rows_bind(rows, row, &whole);
    buffer_clear(&rows->scratch);
    rc = sqlite_read_rows(rows->client, whole.main, 1, &rows->scratch, e);
    if (rc == 1 && !rows->scratch.failed) {
        a.found->stored = arena_slice(r->arena, buffer_slice(&rows->scratch));
    }
    return rc < 0 ? rc : 0;
}

/* One transaction for all rows saves a lock for each. It only reads. */
int sqlite_read_back_look_up(struct sqlite *client, struct read_back_rows *r, struct error *e)
{
    struct statement_rows sent = {r->sent, "?%i"};
    OWNED char *comparing =
        statement_for(r->columns, &sent,
                      "SELECT " SQLITE_KEY
                      ", 0<u| OR t.%n IS NOT (%v) COLLATE BINARY> FROM %t t WHERE " SAME_KEY);
    OWNED char *reading = statement_for(r->columns, &sent, "SELECT * FROM %t t WHERE " SAME_KEY);
    OWNED bool *flags = (bool *)memory_copy(r->sent, r->columns->count);
    struct sqlite_shape shape = {flags, NULL, NULL};
    struct sqlite3_stmt *whole = NULL;
    struct sqlite_rows rows = {client, r->batch, .scratch.max = ROW_TEXT_BYTES_MAX};
    int rc = sqlite_prepare(client, comparing, &shape.main, e);
    rc = rc == 0 ? sqlite_prepare(client, reading, &whole, e) : rc;
    rc = rc == 0 ? sqlite_run(client, "BEGIN", NULL, 0, NULL, e) : rc;
    bool has_begun = rc == 0;
    for (uint32_t i = 0; i < r->count && rc == 0; i++) {
        rc = look_up_row(&rows, &shape, whole, r, i, e);
    }
    sqlite_forget(shape.main);
    sqlite_forget(whole);
    buffer_deinit(&rows.scratch);
    struct error unused;
    int ended = has_begun ? sqlite_run(client, "COMMIT", NULL, 0, NULL, rc == 0 ? e : &unused) : 0;
    return rc == 0 ? ended : rc;
}

int sqlite_read_back_list(struct sqlite *client, const char *query, struct read_back_rows *bound,
                          read_back_key_fn fn, void *context, struct error *e)
{
    struct sqlite_shape shape = {NULL, NULL, NULL};
    int rc = sqlite_prepare(client, query, &shape.main, e);
    if (rc == 0 && bound != NULL) {
        OWNED bool *flags = shape.sent = (bool *)memory_copy(bound->sent, bound->columns->count);
        struct sqlite_rows rows = {client, bound->batch, .scratch.max = ROW_TEXT_BYTES_MAX};
        sqlite_rows_bind(&rows, bound->rows, &shape);
        buffer_deinit(&rows.scratch);
    }
    rc = rc == 0 ? sqlite_each_row(client, shape.main, fn, context, e) : rc;
    sqlite_forget(shape.main);
    return rc;
}

static int save_row(void *saved, struct slice row, struct error *e)
{
    return sync_saved_add(saved, row, e);
}

int sqlite_read_back_save(struct sqlite *client, const char *query, const char *keys,
                          struct sync_saved *saved, struct error *e)
{
    struct sqlite3_stmt *prepared = NULL;
    struct mill_cell list = cell_bytes(MILL_STRING, slice_of(keys));
    int rc = sqlite_prepare(client, query, &prepared, e);
    if (rc == 0) {
        sqlite_bind(prepared, 1, &list, false);
        rc = sqlite_each_object(client, prepared, save_row, saved, e);
    }
    sqlite_forget(prepared);
    return rc;
}
