/*
 * to_sqlite: one prepared statement runs for each row. If a row fails, SQLite undoes only that row.
 */
#include "connectors/sqlite/sqlite.h"
#include "connectors/sqlite/sqlite_read_back.h"
#include "connectors/sqlite/sqlite_rows.h"
#include "connectors/sqlite/sqlite_triggers.h"
#include "pipeline/output/row_view.h"
#include "pipeline/output/sql/transaction.h"

struct sqlite_output {
    struct sql_output sql;
    struct sqlite *client;
    bool has_copies; /* of triggers */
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
    ((struct sqlite_output *)o)->has_copies = false;
}

static int run(struct sql_output *o, const char *statement, const char *const *parameters,
               uint32_t count, struct texts *values, struct error *e)
{
    return sqlite_run(client_of(o), statement, parameters, count, values, e);
}

static int begin(struct sql_output *o, struct error *e)
{
    struct sqlite_output *s = (struct sqlite_output *)o;
    int rc = run(o, "BEGIN IMMEDIATE", NULL, 0, NULL, e);
    return rc == 0 ? sqlite_triggers_prepare(s->client, &s->has_copies, e) : rc;
}

/* --- rows --- */

static int run_plain(const struct sqlite_rows *rows, const char *statement, struct error *e)
{
    return sqlite_run(rows->client, statement, NULL, 0, NULL, e) == 0 ? 0 : (e->code = MILL_EDOWN);
}

/* NOLINTNEXTLINE(readability-non-const-parameter): the signature of struct row_writer */
static int write_row(void *context, struct row_batch_row *row, uint32_t count, bool is_probe,
                     uint32_t *named, struct error *e)
{
    (void)count;
    (void)named;
    struct sqlite_rows *rows = context;
    bool has_savepoint = is_probe || rows->may_fail_halfway;
    int rc = has_savepoint ? run_plain(rows, "SAVEPOINT one_row", e) : 0;
    rc = rc == 0 ? sqlite_triggers_judge(sqlite_rows_write(rows, row, e), e) : rc;
    rc = rc == MILL_EIO && sqlite_is_troubled(rows->client) ? (e->code = MILL_EDOWN) : rc;
    if (!has_savepoint || (rc != 0 && rc != MILL_EREJECTED && rc != MILL_EIO)) {
        return rc;
    }
    int undone = is_probe || rc != 0 ? run_plain(rows, "ROLLBACK TO one_row", e) : 0;
    undone = undone == 0 ? run_plain(rows, "RELEASE one_row", e) : undone;
    return undone == 0 ? rc : undone;
}

static int write_row_batch(struct sql_output *o, struct row_batch *row_batch, struct error *e)
{
    struct sqlite_rows rows;
    int rc = sqlite_rows_open(&rows, client_of(o), row_batch, e);
    struct row_writer writer = {.context = &rows, .rows_max = 1, .write = write_row};
    rc = rc == 0 ? row_search_write(&o->search, &writer, row_batch, e) : rc;
    sqlite_rows_close(&rows);
    return rc;
}

/* --- reading back --- */

static int look_up(struct sql_output *o, struct read_back_rows *rows, struct error *e)
{
    return sqlite_read_back_look_up(client_of(o), rows, e);
}

static int list(struct sql_output *o, const char *query, struct read_back_rows *bound,
                read_back_key_fn fn, void *context, struct error *e)
{
    return sqlite_read_back_list(client_of(o), query, bound, fn, context, e);
}

static int save(struct sql_output *o, const char *query, const char *keys, struct sync_saved *saved,
                struct error *e)
{
    return sqlite_read_back_save(client_of(o), query, keys, saved, e);
}

static const struct read_back_ops read_back = {
    .key = SQLITE_KEY,
    .selection = "SELECT * " SQLITE_ROWS_OF_KEYS,
    .removal = "DELETE " SQLITE_ROWS_OF_KEYS,
    .keys_bytes = 8 * MIB, /* each statement reads the whole table */
    .save = save,
    .bound = "?1",
    .look_up = look_up,
    .list = list,
};

/* --- the kind --- */

static const struct dialect dialect = {
    .connect = connect_to,
    .disconnect = disconnect,
    .run = run,
    .write = write_row_batch,
    .begin = begin,
    .read_back = &read_back,
    .describe = "SELECT name, type, CASE"
                " WHEN type LIKE '%int%' THEN 'integer'"
                " WHEN type LIKE '%char%' OR type LIKE '%text%' OR type LIKE '%clob%' THEN 'string'"
                " WHEN type LIKE '%blob%' THEN 'bytes'"
                " WHEN lower(substr(type, 1, 3)) IN ('rea', 'flo', 'dou', 'num', 'dec')"
                " THEN 'number' END,"
                /* In DEFAULT new, the word is a string. */
                " iif(dflt_value GLOB '[A-Za-z_]*' AND dflt_value NOT GLOB '*[^A-Za-z0-9_]*'"
                " AND lower(dflt_value) NOT IN ('null', 'true', 'false', 'current_date',"
                " 'current_time', 'current_timestamp'), quote(dflt_value), dflt_value),"
                " iif(hidden > 1, 'generated ', '')"
                /* A primary key without an index is the rowid. */
                " || iif(pk > 0 AND NOT EXISTS (SELECT 1 FROM pragma_index_list($1)"
                " WHERE origin = 'pk'), 'identity hidden_default ',"
                " iif(\"notnull\" AND dflt_value IS NULL AND hidden = 0, 'required ', ''))"
                " || CASE lower(type) WHEN 'date' THEN 'date ' WHEN 'time' THEN 'time_of_day '"
                " ELSE '' END"
                " || iif((SELECT strict FROM pragma_table_list($1)), 'strict', ''), ''"
                " FROM pragma_table_xinfo($1) WHERE hidden != 1",
    .overriding = "",
    .elements = "json_each($1)",
    .types = {[COLUMN_STRING] = "TEXT",
              [COLUMN_INTEGER] = "INTEGER",
              [COLUMN_NUMBER] = "NUMERIC",
              [COLUMN_DECIMAL] =
                  "", /* with any type, a long one would be rounded, or all be texts */
              [COLUMN_BOOLEAN] = "BOOLEAN",
              [COLUMN_TIME] = "DATETIME",
              [COLUMN_JSON] = "TEXT",
              [COLUMN_BYTES] = "BLOB"},
    .strict_types = {[COLUMN_STRING] = "TEXT",
                     [COLUMN_INTEGER] = "INTEGER",
                     [COLUMN_NUMBER] = "ANY",
                     [COLUMN_DECIMAL] = "ANY",
                     [COLUMN_BOOLEAN] = "INTEGER",
                     [COLUMN_TIME] = "ANY",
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
    .view = &row_view_of_table,
    .size = sizeof(struct sqlite_output),
    .framing = ROWS_FRAMED,
    .manifests = {&manifests},
    .remote = &transaction_ops,
    .open = open_output,
    .close = remote_close,
    .prepare = remote_prepare,
    .needs_rows = true,
};
