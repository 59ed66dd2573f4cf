/*
 * to_sqlite: one prepared statement runs for each row. If it fails, SQLite undoes only that row.
 */
#include <math.h>
#include <stdlib.h>
#include <strings.h>

#include "client/sqlite.h"
#include "output/sql/statement.h"
#include "output/sql/transaction.h"
#include "output/sql/window_times.h"

struct sqlite_output {
    struct sql_output sql;
    struct sqlite *client;
};

static struct sqlite *client_of(struct sql_output *o)
{
    return ((struct sqlite_output *)o)->client;
}

static int connect_to(struct sql_output *o, struct error *e)
{
    const struct remote *r = &o->database.remote;
    return sqlite_open(&((struct sqlite_output *)o)->client, &r->base.graph->settings,
                       r->is_stopped, e);
}

static void disconnect(struct sql_output *o)
{
    sqlite_close(client_of(o));
}

static int run(struct sql_output *o, const char *statement, const char *const *parameters,
               uint32_t count, struct texts *values, struct error *e)
{
    return sqlite_run(client_of(o), statement, parameters, count, values, e);
}

static int begin(struct sql_output *o, struct error *e)
{
    return run(o, "BEGIN IMMEDIATE", NULL, 0, NULL, e);
}

/* --- rows --- */

static bool is_numeral(struct slice text, bool is_whole, struct buffer *scratch)
{
    buffer_clear(scratch);
    check(buffer_printf(scratch, " %.*s", (int)text.size, text.data) == 0);
    const char *start = scratch->data + 1;
    char *end = NULL;
    return isfinite(strtod(start, &end)) && end > start && (size_t)(end - start) == text.size &&
           strpbrk(start, is_whole ? ".eExX" : "xX") == NULL;
}

/* SQLite would store any value in any column, and NaN as NULL. @return NULL if the value fits */
static const char *find_misfit(const struct column *column, const struct mill_cell *value,
                               struct buffer *scratch)
{
    bool is_whole = column->type == COLUMN_INTEGER;
    bool is_numeric = is_whole || column->type == COLUMN_NUMBER;
    const char *no_number = is_whole ? "is not a whole number" : "is not a number";
    if (value->kind == MILL_NUMBER) {
        return isnan(value->num) || (is_whole && value->num != floor(value->num)) ? no_number
                                                                                  : NULL;
    }
    if (value->kind == MILL_STRING && is_numeric) {
        return is_numeral(row_parts_bytes(value), is_whole, scratch) ? NULL : no_number;
    }
    if (value->kind == MILL_STRING && column->type != COLUMN_BYTES) {
        return text_is_utf8(value->ptr, value->len) ? NULL : "is not UTF-8 text";
    }
    if (value->kind == MILL_UINT64 && is_numeric) {
        return "is too large";
    }
    return is_numeric && cell_has_bytes(value) ? no_number : NULL;
}

/* A window in a zone, in a column for dates or local times, is a text as SQLite's functions have
 * it. Other columns get milliseconds. @param text  WINDOW_TIME_BYTES */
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

static void bind_row(struct row_batch *row_batch, struct row_batch_row *row,
                     struct sqlite3_stmt *statement, struct buffer *scratch)
{
    int number = 0;
    for (uint32_t i = 0; i < row_batch->columns->count && row->refusal == NULL; i++) {
        const struct column *column = &row_batch->columns->items[i];
        char time[WINDOW_TIME_BYTES];
        struct mill_cell value = localize(column, *row_batch_cell(row, i), time);
        const char *misfit = find_misfit(column, &value, scratch);
        if (misfit != NULL) {
            OWNED char *reason = text_format("the value for \"%s\" %s", column->name.data, misfit);
            row_batch_refuse(row_batch, row, reason, true);
        } else if (row_batch_row_uses(row, column)) {
            bool is_text = cell_has_bytes(&value) || value.kind == MILL_UINT64 ||
                           (column->type == COLUMN_STRING && value.kind != MILL_EMPTY);
            value = is_text ? cell_bytes(MILL_STRING, row_parts_text(&value, scratch)) : value;
            sqlite_bind(statement, ++number, &value, column->type == COLUMN_BYTES);
        }
    }
}

static int write_rows(struct sqlite *client, struct row_batch *row_batch,
                      struct sqlite3_stmt *insert, struct sqlite3_stmt *removal, struct error *e)
{
    OWNED_BUFFER scratch = {.max = ROW_TEXT_BYTES_MAX};
    for (struct row_batch_row *row = row_batch->rows; row < row_batch->rows + row_batch->count;
         row++) {
        struct sqlite3_stmt *statement = row->deletes ? removal : insert;
        bind_row(row_batch, row, statement, &scratch);
        int rc = row->refusal == NULL ? sqlite_execute(client, statement, e) : 0;
        if (rc == MILL_EREJECTED) {
            row_batch_refuse(row_batch, row, e->message, false);
            error_clear(e);
        } else if (rc != 0) {
            return rc;
        }
    }
    return 0;
}

/* ON CONFLICT ROLLBACK would undo the whole epoch, and OR ABORT overrides it. But that also
 * overrides OR IGNORE and OR REPLACE in triggers, so it is used only where it may be needed. */
static int choose_verb(struct sql_output *o, const char **verb, struct error *e)
{
    static const char query[] = "SELECT 1 FROM sqlite_master"
                                " WHERE sql LIKE '%conflict%rollback%' OR sql LIKE '%or rollback%'";
    OWNED_TEXTS found = {0};
    int rc = run(o, query, NULL, 0, &found, e);
    *verb = found.count > 0 ? "INSERT OR ABORT" : "INSERT";
    return rc;
}

static int write_row_batch(struct sql_output *o, struct row_batch *row_batch, struct error *e)
{
    const struct columns *c = row_batch->columns;
    const char *verb = NULL;
    int rc = choose_verb(o, &verb, e);
    OWNED char *pattern = text_format("%s %s", verb, "INTO %t (<w, |%n>) VALUES (<w, |%($%i%)>)");
    OWNED char *inserting = statement_upsert(c, pattern);
    OWNED char *removing = statement_build(c, "DELETE FROM %t WHERE <k AND |%n = $%i>");
    struct sqlite3_stmt *insert = NULL;
    struct sqlite3_stmt *removal = NULL;
    rc = rc == 0 ? sqlite_prepare(client_of(o), inserting, &insert, e) : rc;
    rc = rc == 0 && c->key_count > 0 ? sqlite_prepare(client_of(o), removing, &removal, e) : rc;
    rc = rc == 0 ? write_rows(client_of(o), row_batch, insert, removal, e) : rc;
    sqlite_forget(insert);
    sqlite_forget(removal);
    return rc;
}

/* --- the kind --- */

static const struct dialect dialect = {
    .connect = connect_to,
    .disconnect = disconnect,
    .run = run,
    .write = write_row_batch,
    .begin = begin,
    .describe = "SELECT name, type, CASE"
                " WHEN type LIKE '%int%' THEN 'integer'"
                " WHEN type LIKE '%char%' OR type LIKE '%text%' THEN 'string'"
                " WHEN type LIKE '%blob%' THEN 'bytes'"
                " WHEN lower(substr(type, 1, 3)) IN ('rea', 'flo', 'dou', 'num', 'dec')"
                " THEN 'number' END,"
                /* In DEFAULT new, the word is a string. */
                " iif(dflt_value GLOB '[A-Za-z_]*' AND dflt_value NOT GLOB '*[^A-Za-z0-9_]*'"
                " AND lower(dflt_value) NOT IN ('null', 'true', 'false', 'current_date',"
                " 'current_time', 'current_timestamp'), quote(dflt_value), dflt_value)"
                " FROM pragma_table_info($1)",
    .elements = "json_each($1)",
    .types = {[COLUMN_STRING] = "TEXT",
              [COLUMN_INTEGER] = "INTEGER",
              [COLUMN_NUMBER] = "NUMERIC",
              [COLUMN_BOOLEAN] = "BOOLEAN",
              [COLUMN_TIME] = "DATETIME",
              [COLUMN_JSON] = "TEXT",
              [COLUMN_BYTES] = "BLOB"},
};

static int open_output(struct output *o, struct error *e)
{
    ((struct sql_output *)o)->dialect = &dialect;
    return remote_open(o, e);
}

static const struct manifest_ops manifests = {
    .number = 12,
    .framing = ROWS_FRAMED,
    .publish = remote_publish,
};

const struct output_ops output_to_sqlite = {
    .name = "to_sqlite",
    .size = sizeof(struct sqlite_output),
    .framing = ROWS_FRAMED,
    .manifests = {&manifests},
    .remote = &transaction_ops,
    .open = open_output,
    .close = database_close,
    .prepare = remote_prepare,
    .is_idle = remote_is_idle,
};
