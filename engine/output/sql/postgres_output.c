/*
 * to_postgres: rows go in by COPY; with a key, into a temporary table, and from there by INSERT ...
 * ON CONFLICT. One refused row fails a whole COPY, so that is undone and tried in smaller pieces.
 * A small piece that fails goes through a pipeline, with a savepoint for each row.
 *
 * No transaction relies on what another has left in the session, so a pooler can be in between.
 */
#include <inttypes.h>

#include "client/postgres.h"
#include "data/json/json.h"
#include "output/sql/postgres_text.h"
#include "output/sql/statement.h"
#include "output/sql/transaction.h"

#define LARGE_PIECE_ROWS 131072
#define SMALL_PIECE_ROWS 512
#define COPY_BYTES       (64 * KIB) /* the server works on these while we write the next */

struct postgres_output {
    struct sql_output sql;
    struct postgres *client;
    bool has_staged; /* this transaction has put rows into a temporary table */
};

static int connect_to(struct sql_output *o, struct error *e)
{
    struct postgres_output *p = (struct postgres_output *)o;
    const struct remote *r = &o->database.remote;
    return postgres_open(&p->client, &r->base.graph->settings, r->is_stopped, e);
}

static void disconnect(struct sql_output *o)
{
    postgres_close(((struct postgres_output *)o)->client);
}

static int run(struct sql_output *o, const char *statement, const char *const *parameters,
               uint32_t count, struct texts *values, struct error *e)
{
    struct postgres_output *p = (struct postgres_output *)o;
    return postgres_run(p->client, statement, parameters, count, values, e);
}

static int begin(struct sql_output *o, struct error *e)
{
    static const char statements[] =
        "BEGIN ISOLATION LEVEL READ COMMITTED;"
        /* A constraint that failed at the COMMIT could not be blamed on a row. */
        "SET CONSTRAINTS ALL IMMEDIATE;"
        "SET LOCAL lock_timeout = '10s';"
        /* If our machine vanishes, the server must free the mark. */
        "SET LOCAL idle_in_transaction_session_timeout = '1min';"
        "SET LOCAL tcp_keepalives_idle = 30; SET LOCAL tcp_keepalives_interval = 5;"
        /* We forget rows once the server has confirmed them. */
        "SELECT set_config('synchronous_commit', 'local', true)"
        " WHERE current_setting('synchronous_commit') = 'off'";
    ((struct postgres_output *)o)->has_staged = false;
    return run(o, statements, NULL, 0, NULL, e);
}

/* Some rows of a row batch. */
struct piece {
    struct postgres_output *output;
    struct row_batch *row_batch;
    struct row_batch_row *first;
    struct row_batch_row *end;
};

static int run_plain(const struct piece *p, const char *statements, struct error *e)
{
    return postgres_run(p->output->client, statements, NULL, 0, NULL, e);
}

/* --- all rows at once --- */

static int copy(const struct piece *p, const char *statements, bool is_staged, struct error *e)
{
    OWNED_BUFFER text = {.max = 2 * ROW_TEXT_BYTES_MAX};
    OWNED_BUFFER scratch = {.max = ROW_TEXT_BYTES_MAX};
    int rc = run_plain(p, statements, e);
    for (const struct row_batch_row *row = p->first; rc == 0 && row < p->end; row++) {
        if (row->refusal == NULL) {
            postgres_text_add_row(p->row_batch->columns, row, &scratch, &text);
            json_add_text(&text, !is_staged ? "\n" : row->deletes ? "\tt\n" : "\tf\n");
        }
        if (text.size >= COPY_BYTES || row + 1 == p->end) {
            rc = postgres_copy(p->output->client, buffer_slice(&text), e);
            buffer_clear(&text);
        }
    }
    return rc == 0 ? postgres_copy_end(p->output->client, e) : rc;
}

static bool has_deletes(const struct piece *p)
{
    const struct row_batch_row *row = p->first;
    while (row < p->end && !row->deletes) {
        row++;
    }
    return row < p->end;
}

/* The server may find keys equal that we do not, such as "1" and "01". Then the order counts. */
static int delete_staged(const struct piece *p, const char *stage, struct error *e)
{
    OWNED char *pattern = text_format(
        "DELETE FROM %%t t USING %s s WHERE s.tidemill_deletes AND <k AND |t.%%n = s.%%n>;"
        "SELECT 1 FROM %s GROUP BY <k, |%%n> HAVING count(*) != 1 LIMIT 1",
        stage, stage);
    OWNED char *statements = statement_build(p->row_batch->columns, pattern);
    OWNED_TEXTS repeated = {0};
    int rc = postgres_run(p->output->client, statements, NULL, 0, &repeated, e);
    return rc == 0 && repeated.count > 0 ? MILL_EREJECTED : rc;
}

/* In the order of their keys, rows find their pages of the index in the cache. */
static int insert_staged(const struct piece *p, const char *stage, struct error *e)
{
    OWNED char *pattern = text_format(
        "INSERT INTO %%t (<w, |%%n>) SELECT <w, |%%(%%n%%)> FROM %s WHERE NOT tidemill_deletes "
        "ORDER BY <k, |%%n>",
        stage);
    OWNED char *statement = statement_upsert(p->row_batch->columns, pattern);
    return run_plain(p, statement, e);
}

/* The temporary table is named after its columns, and is kept. A new one or a TRUNCATE for each
 * epoch would bloat the server's catalog. */
static int copy_through_stage(const struct piece *p, struct error *e)
{
    OWNED char *columns = statement_build(p->row_batch->columns, "<w, |%n %y>");
    OWNED char *stage =
        text_format("pg_temp.tidemill_%016" PRIx64, hash_bytes(columns, strlen(columns)));
    OWNED char *emptying = text_format("TRUNCATE %s; ", stage);
    OWNED char *statements =
        text_format("SAVEPOINT piece; CREATE TEMP TABLE IF NOT EXISTS %s (%s, tidemill_deletes "
                    "boolean) ON COMMIT DELETE ROWS; %sCOPY %s FROM STDIN",
                    stage, columns, p->output->has_staged ? emptying : "", stage);
    p->output->has_staged = true;
    int rc = copy(p, statements, true, e);
    rc = rc == 0 && has_deletes(p) ? delete_staged(p, stage, e) : rc;
    return rc == 0 ? insert_staged(p, stage, e) : rc;
}

/* Leaves the savepoint "piece" open. */
static int write_at_once(const struct piece *p, struct error *e)
{
    const struct columns *c = p->row_batch->columns;
    for (const struct column *column = c->items; column < c->items + c->count; column++) {
        if (column->is_key || (column->is_written && *column->fallback != '\0')) {
            return copy_through_stage(p, e);
        }
    }
    OWNED char *statements = statement_build(c, "SAVEPOINT piece; COPY %t (<w, |%n>) FROM STDIN");
    return copy(p, statements, false, e);
}

/* --- row by row --- */

static void list_parameters(struct row_batch *row_batch, struct row_batch_row *row,
                            struct texts *parameters)
{
    OWNED_BUFFER scratch = {.max = ROW_TEXT_BYTES_MAX};
    for (uint32_t i = 0; i < row_batch->columns->count; i++) {
        const struct column *column = &row_batch->columns->items[i];
        if (!row_batch_row_uses(row, column)) {
            continue;
        }
        if (row_batch_cell(row, i)->kind == MILL_EMPTY) {
            texts_add(parameters, NULL);
            continue;
        }
        struct slice text = postgres_text_of(column, row_batch_cell(row, i), &scratch);
        texts_add(parameters, memory_copy(text.data, text.size));
        if (!text_is_utf8(text.data, text.size)) { /* a NUL would cut the parameter short */
            OWNED char *why =
                text_format("the value for \"%s\" is not UTF-8 text", column->name.data);
            row_batch_refuse(row_batch, row, why, true);
        }
    }
}

/* A row that succeeds moves the savepoint forward, so the next ROLLBACK undoes only failures. */
static void queue_row(const struct piece *p, struct row_batch_row *row, const char *statement)
{
    struct postgres *client = p->output->client;
    OWNED_TEXTS parameters = {0};
    list_parameters(p->row_batch, row, &parameters);
    if (row->refusal == NULL) {
        postgres_queue(client, "ROLLBACK TO piece", NULL, 0);
        postgres_queue(client, statement, (const char *const *)parameters.items, parameters.count);
        postgres_queue(client, "RELEASE piece", NULL, 0);
        postgres_queue(client, "SAVEPOINT piece", NULL, 0);
        postgres_end_group(client);
    }
}

static int write_one_by_one(const struct piece *p, struct error *e)
{
    const struct columns *c = p->row_batch->columns;
    OWNED char *insert =
        statement_upsert(c, "INSERT INTO %t (<w, |%n>) VALUES (<w, |%($%i::%y%)>)");
    OWNED char *removal = statement_build(c, "DELETE FROM %t WHERE <k AND |%n = $%i::%y>");
    for (struct row_batch_row *row = p->first; row < p->end; row++) {
        queue_row(p, row, row->deletes ? removal : insert);
    }
    for (struct row_batch_row *row = p->first; row < p->end; row++) {
        int rc = row->refusal == NULL ? postgres_collect(p->output->client, e) : 0;
        if (rc == MILL_EREJECTED) {
            row_batch_refuse(p->row_batch, row, e->message,
                             strstr(e->message, "(SQLSTATE 22") != NULL);
        } else if (rc != 0) {
            return rc;
        }
    }
    return 0;
}

/* --- pieces --- */

static int write_in_pieces(const struct piece *whole, ptrdiff_t rows, struct error *e);

/* MILL_EIO may concern only COPY: it does not work with a view or with row security. */
static int write_piece(const struct piece *p, struct error *e)
{
    int rc = write_at_once(p, e);
    if (rc != MILL_EREJECTED && rc != MILL_EIO) {
        return rc == 0 ? run_plain(p, "RELEASE piece", e) : rc;
    }
    bool is_small = p->end - p->first <= SMALL_PIECE_ROWS;
    rc = is_small ? write_one_by_one(p, e) : 0;
    rc = rc == 0 ? run_plain(p, "ROLLBACK TO piece; RELEASE piece", e) : rc;
    if (rc != 0) {
        return rc;
    }
    error_clear(e);
    return is_small ? 0 : write_in_pieces(p, SMALL_PIECE_ROWS, e);
}

static int write_in_pieces(const struct piece *whole, ptrdiff_t rows, struct error *e)
{
    int rc = 0;
    for (struct piece p = *whole; rc == 0 && p.first < whole->end; p.first = p.end) {
        p.end = whole->end - p.first > rows ? p.first + rows : whole->end;
        rc = write_piece(&p, e);
    }
    return rc;
}

static int write_row_batch(struct sql_output *o, struct row_batch *row_batch, struct error *e)
{
    struct piece all = {(struct postgres_output *)o, row_batch, row_batch->rows,
                        row_batch->rows + row_batch->count};
    return write_in_pieces(&all, LARGE_PIECE_ROWS, e);
}

/* --- the kind --- */

static const struct dialect dialect = {
    .connect = connect_to,
    .disconnect = disconnect,
    .run = run,
    .write = write_row_batch,
    .begin = begin,
    .describe = "SELECT attname, format_type(atttypid, -1), CASE"
                " WHEN typoutput::text IN ('int2out', 'int4out', 'int8out') THEN 'integer'"
                " WHEN typoutput::text IN ('json_out', 'jsonb_out') THEN 'json'"
                " WHEN typoutput::text = 'byteaout' THEN 'bytes'"
                " ELSE CASE typcategory WHEN 'S' THEN 'string' WHEN 'N' THEN 'number'"
                " WHEN 'B' THEN 'boolean' WHEN 'D' THEN 'time' WHEN 'A' THEN 'list' END END,"
                " '(' || pg_get_expr(adbin, adrelid) || ')::' || format_type(atttypid, -1)"
                " FROM pg_attribute JOIN pg_type t ON t.oid = atttypid"
                " LEFT JOIN pg_attrdef ON adrelid = attrelid AND adnum = attnum"
                " WHERE attrelid = to_regclass(replace(quote_ident($1), chr(10), '\".\"'))"
                " AND attnum > 0 ORDER BY attnum",
    .elements = "json_array_elements($1)",
    .is_narrow = "SELECT 1 WHERE getdatabaseencoding() NOT IN ('UTF8', 'SQL_ASCII')",
    .keeps_digits = true,
    .types = {[COLUMN_STRING] = "text",
              [COLUMN_INTEGER] = "bigint",
              [COLUMN_NUMBER] = "numeric",
              [COLUMN_BOOLEAN] = "boolean",
              [COLUMN_TIME] = "timestamptz",
              [COLUMN_JSON] = "jsonb",
              [COLUMN_BYTES] = "bytea"},
};

static int open_output(struct output *o, struct error *e)
{
    ((struct sql_output *)o)->dialect = &dialect;
    return remote_open(o, e);
}

static const struct manifest_ops manifests = {
    .number = 11,
    .framing = ROWS_FRAMED,
    .publish = remote_publish,
};

const struct output_ops output_to_postgres = {
    .name = "to_postgres",
    .size = sizeof(struct postgres_output),
    .framing = ROWS_FRAMED,
    .manifests = {&manifests},
    .remote = &transaction_ops,
    .open = open_output,
    .close = database_close,
    .prepare = remote_prepare,
    .is_idle = remote_is_idle,
};
