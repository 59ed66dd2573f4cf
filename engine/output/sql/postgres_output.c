/*
 * to_postgres: postgres_rows.h has the statements. One refused row fails a whole statement, so that
 * is undone and tried in smaller pieces.
 * A small piece that fails goes through a pipeline, with a savepoint for each row.
 *
 * No transaction relies on what another has left in the session, so a pooler can be in between.
 */
#include "client/postgres.h"
#include "output/sql/column_notes.h"
#include "output/sql/postgres_catalog.h"
#include "output/sql/postgres_rows.h"
#include "output/sql/transaction.h"

#define LARGE_PIECE_ROWS 131072
#define SMALL_PIECE_ROWS 512

struct postgres_output {
    struct sql_output sql;
    struct postgres *client;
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

/* Leaves the savepoint "piece" open. */
static int write_at_once(const struct piece *p, struct error *e)
{
    int rc = run_plain(p, "SAVEPOINT piece", e);
    return rc == 0 ? postgres_rows_write(p->output->client, p->row_batch, p->first, p->end, e) : rc;
}

/* --- row by row --- */

/* A row that succeeds moves the savepoint forward, so the next ROLLBACK undoes only failures. */
static void queue_row(const struct piece *p, struct row_batch_row *row)
{
    struct postgres *client = p->output->client;
    OWNED_TEXTS parameters = {0};
    OWNED char *statement =
        row->refusal == NULL ? postgres_rows_statement(p->row_batch, row, &parameters) : NULL;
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
    for (struct row_batch_row *row = p->first; row < p->end; row++) {
        queue_row(p, row);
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

/* MILL_EIO may concern only COPY: a foreign table need not support it. */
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
    int rc = write_in_pieces(&all, LARGE_PIECE_ROWS, e);
    column_notes_report(row_batch->columns, o->database.remote.base.graph->label);
    return rc;
}

/* --- the kind --- */

static const struct dialect dialect = {
    .connect = connect_to,
    .disconnect = disconnect,
    .run = run,
    .write = write_row_batch,
    .begin = begin,
    .describe = postgres_catalog_columns,
    .overriding = "OVERRIDING SYSTEM VALUE",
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
