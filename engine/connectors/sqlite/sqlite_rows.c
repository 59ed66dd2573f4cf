#include "connectors/sqlite/sqlite_rows.h"

#include <errno.h>
#include <math.h>
#include <stdlib.h>
#include <strings.h>

#include "base/check.h"
#include "base/hash.h"
#include "pipeline/output/sql/number_times.h"
#include "pipeline/output/sql/statement.h"
#include "pipeline/output/sql/window_times.h"

/* --- values --- */

#define TOO_LARGE                                                                                  \
    "is too large for the column's type; declare the column as TEXT, or as \"string\" in "         \
    "`columns`"

static bool is_numeral(struct slice text, bool is_whole, struct buffer *scratch)
{
    buffer_clear(scratch);
    check(buffer_printf(scratch, " %.*s", (int)text.size, text.data) == 0);
    const char *start = scratch->data + 1;
    char *end = NULL;
    return isfinite(strtod(start, &end)) && end > start && (size_t)(end - start) == text.size &&
           strpbrk(start, is_whole ? ".eExX" : "xX") == NULL;
}

/* SQLite would round such an integer to a float. @param numeral  as is_numeral has left it */
static bool is_beyond_64_bits(const struct buffer *numeral)
{
    errno = 0;
    (void)strtoll(numeral->data, NULL, 10);
    return errno == ERANGE;
}

/* SQLite would store any value in any column, and NaN as NULL. @return NULL if the value fits */
static const char *find_misfit(const struct column *column, const struct mill_cell *value,
                               struct buffer *scratch)
{
    bool is_whole = column->type == COLUMN_INTEGER;
    bool is_numeric = is_whole || column->type == COLUMN_NUMBER;
    const char *no_number = is_whole ? "is not a whole number" : "is not a number";
    if (value->kind == MILL_NUMBER && is_whole && fabs(value->num) >= 0x1p63) {
        return TOO_LARGE;
    }
    if (value->kind == MILL_NUMBER) {
        return isnan(value->num) || (is_whole && value->num != floor(value->num)) ? no_number
                                                                                  : NULL;
    }
    if (value->kind == MILL_STRING && is_numeric) {
        return !is_numeral(cell_slice(value), is_whole, scratch) ? no_number
               : is_whole && is_beyond_64_bits(scratch)          ? TOO_LARGE
                                                                 : NULL;
    }
    if (value->kind == MILL_STRING && column->type != COLUMN_BYTES) {
        return text_is_utf8(value->ptr, value->len) ? NULL : "is not UTF-8 text";
    }
    if (value->kind == MILL_UINT64 && is_numeric) {
        return TOO_LARGE;
    }
    return is_numeric && cell_has_bytes(value) ? no_number : NULL;
}

/* For a column of dates or local times, converts a window's time in a zone to the text form of
 * SQLite's date functions. Other columns get milliseconds. @param text  WINDOW_TIME_BYTES */
static struct mill_cell localize(const struct column *column, struct mill_cell value, char *text)
{
    if (column->zone.rules == NULL || value.kind != MILL_NUMBER || column->sql_type == NULL) {
        return value;
    }
    const char *format = strcasecmp(column->sql_type, "date") == 0        ? "%F"
                         : strcasecmp(column->sql_type, "timestamp") != 0 ? NULL
                         : fmod(value.num, 1000) == 0                     ? "%F %T"
                                                                          : "%F %T.%f";
    struct slice local = {text, 0};
    local = format == NULL ? local : window_time_text(column, value.num, format, text);
    return local.size > 0 ? cell_bytes(MILL_STRING, local) : value;
}

/* Converts a number with a unit to SQLite's text form of a time. The row batch has already refused
 * numbers that are not times. */
static struct mill_cell apply_unit(struct column *column, struct mill_cell value,
                                   struct buffer *scratch)
{
    int64_t us = 0;
    if (column->unit_ns == 0 || !number_time_applies(column, &value) ||
        number_time_read(column, &value, &us) != NULL) {
        return value;
    }
    buffer_clear(scratch);
    number_time_write(column, us, scratch);
    return cell_bytes(MILL_STRING, buffer_slice(scratch));
}

void sqlite_rows_bind(struct sqlite_rows *r, struct row_batch_row *row,
                      const struct sqlite_shape *shape)
{
    int number = 0;
    for (uint32_t i = 0; i < r->row_batch->columns->count && row->refusal == NULL; i++) {
        struct column *column = &r->row_batch->columns->items[i];
        if (!shape->sent[i]) {
            continue;
        }
        char time[WINDOW_TIME_BYTES];
        struct mill_cell value = localize(column, *row_batch_cell(row, i), time);
        value = apply_unit(column, value, &r->scratch);
        const char *misfit = find_misfit(column, &value, &r->scratch);
        if (misfit != NULL) {
            OWNED char *reason = text_format("the value for \"%s\" %s", column->name.data, misfit);
            row_batch_refuse(r->row_batch, row, reason, true);
            return;
        }
        bool is_text = cell_has_bytes(&value) || value.kind == MILL_UINT64 ||
                       (column->type == COLUMN_STRING && value.kind != MILL_EMPTY);
        value = is_text ? cell_bytes(MILL_STRING, row_fields_text(&value, &r->scratch)) : value;
        sqlite_bind(shape->main, ++number, &value, column->type == COLUMN_BYTES);
        if (shape->update != NULL) {
            sqlite_bind(shape->update, number, &value, column->type == COLUMN_BYTES);
        }
    }
}

/* --- statements --- */

#define SAME_KEY "<k AND |%n = ?%i>"

static void forget(struct sqlite_shape *shape)
{
    memory_free(shape->sent);
    sqlite_forget(shape->update);
    sqlite_forget(shape->main);
    *shape = (struct sqlite_shape){0};
}

static int prepare_upsert(struct sqlite_rows *r, struct sqlite_shape *shape, struct error *e)
{
    const struct columns *c = r->row_batch->columns;
    struct statement_rows rows = {shape->sent, "%(?%i%)"};
    bool updates_first = columns_need_update_first(c);
    OWNED char *pattern = text_format(
        "INSERT%s INTO %%t (<i, |%%n>) %s", r->on_conflict,
        updates_first ? "SELECT <i, |%v> WHERE NOT EXISTS (SELECT 1 FROM %t WHERE " SAME_KEY ")"
                      : "VALUES (<i, |%v>)");
    OWNED char *inserting = statement_upsert(c, &rows, pattern);
    int rc = sqlite_prepare(r->client, inserting, &shape->main, e);
    if (rc != 0 || !updates_first || !statement_has_updates(c, &rows)) {
        return rc;
    }
    OWNED char *update =
        text_format("UPDATE%s %s", r->on_conflict, "%t SET <u, |%n = %v> WHERE " SAME_KEY);
    OWNED char *updating = statement_for(c, &rows, update);
    return sqlite_prepare(r->client, updating, &shape->update, e);
}

static int prepare_removal(struct sqlite_rows *r, struct sqlite_shape *shape, struct error *e)
{
    OWNED char *removing =
        statement_for(r->row_batch->columns, &(struct statement_rows){.sent = shape->sent},
                      "DELETE FROM %t WHERE " SAME_KEY);
    return sqlite_prepare(r->client, removing, &shape->main, e);
}

static bool has_shape(const struct sqlite_shape *shape, const bool *sent, uint32_t count)
{
    return shape->sent != NULL && memcmp(shape->sent, sent, count) == 0;
}

static int find_shape(struct sqlite_rows *r, const struct row_batch_row *row,
                      struct sqlite_shape **result, struct error *e)
{
    uint32_t count = r->row_batch->columns->count;
    bool sent[LIMIT_TABLE_COLUMNS_MAX];
    row_batch_find_sent(r->row_batch->columns, row, true, sent);
    if (!row->deletes && !has_shape(r->last, sent, count)) {
        r->last = &r->shapes[hash_bytes(sent, count) % SQLITE_ROWS_SHAPES];
    }
    struct sqlite_shape *shape = *result = row->deletes ? &r->removal : r->last;
    if (has_shape(shape, sent, count)) {
        return 0;
    }
    forget(shape);
    shape->sent = (bool *)memory_copy(sent, count);
    int rc = row->deletes ? prepare_removal(r, shape, e) : prepare_upsert(r, shape, e);
    if (rc != 0) {
        forget(shape);
    }
    return rc;
}

/* ON CONFLICT ROLLBACK would undo the whole epoch, and OR ABORT overrides that clause. But OR ABORT
 * also overrides OR IGNORE and OR REPLACE in triggers, so it is used only where it may be
 * needed. */
int sqlite_rows_open(struct sqlite_rows *r, struct sqlite *client, struct row_batch *row_batch,
                     struct error *e)
{
    static const char query[] = "SELECT 1 FROM sqlite_master"
                                " WHERE sql LIKE '%conflict%rollback%' OR sql LIKE '%or rollback%'";
    static const char fails[] = "SELECT 1 FROM sqlite_master WHERE sql LIKE '%conflict%fail%'"
                                " OR type = 'trigger' AND lower(sql) GLOB '*[^a-z_]fail[^a-z_]*'";
    *r = (struct sqlite_rows){.client = client,
                              .row_batch = row_batch,
                              .last = r->shapes,
                              .scratch.max = ROW_TEXT_BYTES_MAX};
    OWNED_TEXTS found = {0};
    int rc = sqlite_run(client, query, NULL, 0, &found, e);
    r->on_conflict = found.count > 0 ? " OR ABORT" : "";
    OWNED_TEXTS failing = {0};
    rc = rc == 0 ? sqlite_run(client, fails, NULL, 0, &failing, e) : rc;
    r->may_fail_halfway = failing.count > 0;
    return rc;
}

void sqlite_rows_close(struct sqlite_rows *r)
{
    forget(&r->removal);
    for (size_t i = 0; i < SQLITE_ROWS_SHAPES; i++) {
        forget(&r->shapes[i]);
    }
    buffer_deinit(&r->scratch);
}

int sqlite_rows_write(struct sqlite_rows *r, struct row_batch_row *row, struct error *e)
{
    struct sqlite_shape *shape = NULL;
    int rc = row->refusal == NULL ? find_shape(r, row, &shape, e) : 0;
    if (rc != 0 || shape == NULL) {
        return rc;
    }
    sqlite_rows_bind(r, row, shape);
    if (row->refusal != NULL) {
        return 0;
    }
    rc = shape->update == NULL ? 0 : sqlite_execute(r->client, shape->update, e);
    return rc == 0 ? sqlite_execute(r->client, shape->main, e) : rc;
}
