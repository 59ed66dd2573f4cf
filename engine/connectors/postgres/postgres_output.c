/*
 * to_postgres: postgres_rows.h has the statements. One refused row fails a whole statement, so each
 * statement runs after a savepoint, and row_search.h chooses the statement's rows.
 *
 * No transaction relies on what another transaction has left in the session, so a pooler can be in
 * between.
 */
#include "connectors/postgres/postgres.h"
#include "connectors/postgres/postgres_catalog.h"
#include "connectors/postgres/postgres_read_back.h"
#include "connectors/postgres/postgres_rows.h"
#include "pipeline/output/row_view.h"
#include "pipeline/output/sql/transaction.h"

#define CHUNK_ROWS 131072

struct postgres_output {
    struct sql_output sql;
    struct postgres *client;
};

/* An instance that freezes within a statement keeps its locks, and no time-out of the server
 * releases them. Its transaction began with the mark, so the mark's row identifies that
 * transaction. A session that does not wait for its client is spared, or two writers of a slow
 * table would end each other in turn. If this fails, the table does not exist yet, or we wait for
 * the locks. */
static void end_former_owners(struct postgres *client, const struct remote_shared *shared)
{
    static const char statement[] =
        "SELECT pg_terminate_backend(a.pid) FROM pg_stat_activity a, tidemill_marks m "
        "WHERE m.output = $1 AND a.backend_xid = m.xmax AND a.usename = session_user "
        "AND a.application_name = current_setting('application_name') "
        "AND a.datname = current_database() AND a.wait_event_type = 'Client' "
        "AND a.xact_start < now() - interval '2 seconds'";
    struct error unused;
    FOR_EACH_SHARD (shard, shared->shards) {
        const char *name = shared->names[shard];
        if (postgres_run(client, statement, &name, 1, NULL, &unused) != 0) {
            return;
        }
    }
}

static int connect_to(struct sql_output *o, struct error *e)
{
    struct postgres_output *p = (struct postgres_output *)o;
    struct remote *r = &o->database.remote;
    const char *table = settings_text(&r->base.graph->settings, "table");
    OWNED_TEXTS found = {0};
    int rc = postgres_open(&p->client, &r->base.graph->settings, r->is_stopped, e);
    rc = rc == 0 ? postgres_run(p->client, postgres_catalog_references, &table, 1, &found, e) : rc;
    r->refers_to_others = rc == 0 ? found.count > 0 : r->refers_to_others;
    if (rc == 0 && r->shared != NULL) {
        end_former_owners(p->client, r->shared);
    }
    return rc;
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

/* --- rows --- */

/* A trigger may have deferred the constraints again. */
#define CHECK_NOW "SET CONSTRAINTS ALL IMMEDIATE"

/* The savepoint "piece" follows the last rows that were taken. */
struct chunks {
    struct postgres *client;
    struct row_batch *row_batch;
    bool has_savepoint;
    bool must_undo; /* a statement after the savepoint may have failed, or was a probe */
};

/* For our own statements, whose errors must not be blamed on a row. */
static int run_ours(const struct chunks *p, const char *statements, struct error *e)
{
    int rc = postgres_run(p->client, statements, NULL, 0, NULL, e);
    return rc == 0 || rc == MILL_ESTOPPED ? rc : (e->code = MILL_EDOWN);
}

static int provide_savepoint(struct chunks *p, struct error *e)
{
    int rc = p->has_savepoint ? 0 : run_ours(p, "SAVEPOINT piece", e);
    p->has_savepoint = true;
    return rc;
}

/* @return the error code that struct row_writer expects */
static int judge(int rc, struct error *e)
{
    const char *state = rc == MILL_EDOWN ? strrchr(e->message, '(') : NULL;
    if (state == NULL || !text_starts_with(state, "(SQLSTATE ")) {
        return rc;
    }
    return e->code = postgres_code_of_rows(state + strlen("(SQLSTATE "));
}

/* A row that succeeds moves the savepoint forward, so the next ROLLBACK undoes only failures. */
static int queue_as(struct chunks *p, struct row_batch_row *row, bool is_probe, struct error *e)
{
    OWNED_TEXTS parameters = {0};
    OWNED char *statement =
        row->refusal == NULL ? postgres_rows_statement(p->row_batch, row, &parameters) : NULL;
    int rc = provide_savepoint(p, e);
    if (rc != 0 || row->refusal != NULL) {
        return rc;
    }
    p->must_undo = true;
    postgres_queue(p->client, "ROLLBACK TO piece", NULL, 0);
    postgres_queue(p->client, statement, (const char *const *)parameters.items, parameters.count);
    postgres_queue(p->client, CHECK_NOW, NULL, 0);
    if (!is_probe) {
        postgres_queue(p->client, "RELEASE piece", NULL, 0);
        postgres_queue(p->client, "SAVEPOINT piece", NULL, 0);
    }
    postgres_end_group(p->client);
    return 0;
}

static int queue_row(void *context, struct row_batch_row *row, struct error *e)
{
    return queue_as(context, row, false, e);
}

static int collect_row(void *context, const struct row_batch_row *row, struct error *e)
{
    const struct chunks *p = context;
    return row->refusal == NULL ? judge(postgres_collect(p->client, e), e) : 0;
}

/* Rows with a refusal are not lines of the COPY. */
static uint32_t find_line(const struct row_batch_row *first, uint32_t count, uint64_t line)
{
    for (uint32_t i = 0; i < count && line > 0; i++) {
        if (first[i].refusal == NULL && --line == 0) {
            return i;
        }
    }
    return UINT32_MAX;
}

/* A single row does not go by COPY, which a foreign table need not support. */
static int write_chunk(void *context, struct row_batch_row *first, uint32_t count, bool is_probe,
                       uint32_t *named, struct error *e)
{
    struct chunks *p = context;
    if (count == 1) {
        int rc = queue_as(p, first, is_probe, e);
        return rc == 0 ? collect_row(p, first, e) : rc;
    }
    int rc = provide_savepoint(p, e);
    if (rc != 0) {
        return rc;
    }
    bool is_last = first + count == p->row_batch->rows + p->row_batch->count;
    const char *after[] = {CHECK_NOW, "RELEASE piece", is_last ? NULL : "SAVEPOINT piece", NULL};
    struct postgres_frame frame = {p->must_undo ? "ROLLBACK TO piece" : NULL, after};
    rc = postgres_rows_write(p->client, p->row_batch, first, first + count, frame, e);
    p->must_undo = rc != 0;
    p->has_savepoint = rc != 0 || !is_last;
    *named = rc == 0 ? UINT32_MAX : find_line(first, count, postgres_failed_line(p->client));
    return judge(rc, e);
}

static int write_row_batch(struct sql_output *o, struct row_batch *row_batch, struct error *e)
{
    struct chunks p = {.client = ((struct postgres_output *)o)->client, .row_batch = row_batch};
    struct row_writer writer = {&p, CHUNK_ROWS, write_chunk, queue_row, collect_row};
    int rc = row_search_write(&o->search, &writer, row_batch, e);
    return rc == 0 && p.has_savepoint ? run_ours(&p, "ROLLBACK TO piece; RELEASE piece", e) : rc;
}

/* --- reading back --- */

static int look_up(struct sql_output *o, struct read_back_rows *rows, struct error *e)
{
    return postgres_read_back_look_up(((struct postgres_output *)o)->client, rows, e);
}

static int list(struct sql_output *o, const char *query, struct read_back_rows *bound,
                read_back_key_fn fn, void *context, struct error *e)
{
    return postgres_read_back_list(((struct postgres_output *)o)->client, query, bound, fn, context,
                                   e);
}

static int save(struct sql_output *o, const char *query, const char *keys, struct sync_saved *saved,
                struct error *e)
{
    return postgres_read_back_save(((struct postgres_output *)o)->client, query, keys, saved, e);
}

static const struct read_back_ops read_back = {
    .key = POSTGRES_KEY,
    .selection = "SELECT (SELECT to_json(w.*) FROM (SELECT <w, |t.%n>) w) FROM %t t "
                 "WHERE EXISTS (SELECT FROM " POSTGRES_ROWS_OF_KEYS ")",
    .removal = "DELETE FROM %t t USING " POSTGRES_ROWS_OF_KEYS,
    .keys_bytes = 256 * KIB,
    .save = save,
    .bound = "(SELECT <s|%[($1::text[])[1]%]>)",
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
    .describe = postgres_catalog_columns,
    .overriding = "OVERRIDING SYSTEM VALUE",
    .elements = "json_array_elements($1)",
    .is_narrow = "SELECT 1 WHERE getdatabaseencoding() NOT IN ('UTF8', 'SQL_ASCII')",
    .reserved = (const char *const[]){"cmax", "cmin", "ctid", "tableoid", "xmax", "xmin", NULL},
    .keeps_digits = true,
    .types = {[COLUMN_STRING] = "text",
              [COLUMN_INTEGER] = "bigint",
              [COLUMN_NUMBER] = "numeric",
              [COLUMN_DECIMAL] = "numeric",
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
    .view = &row_view_of_table,
    .size = sizeof(struct postgres_output),
    .framing = ROWS_FRAMED,
    .manifests = {&manifests},
    .remote = &transaction_ops,
    .open = open_output,
    .close = remote_close,
    .prepare = remote_prepare,
    .needs_rows = true,
};
