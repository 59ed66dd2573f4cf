/* Statements of connectors in Lua. The server turns their rows into JSON. */
#include "connectors/postgres/postgres.h"
#include "pipeline/client/statement_ops.h"
#include "pipeline/data/json/json_decimals.h"
#include "pipeline/data/json/json_read.h"

enum { OID_NUMERIC = 1700, OID_NUMERIC_ARRAY = 1231 };

struct statement_session {
    struct postgres *connection;
    bool has_failed; /* the last statement */
};

static int open_statements(void **self, const struct settings *settings,
                           const atomic_bool *is_stopped, struct error *e)
{
    struct statement_session *s = *self = memory_zero(1, sizeof *s);
    return postgres_open(&s->connection, settings, is_stopped, e);
}

static void close_statements(void *self)
{
    struct statement_session *s = self;
    postgres_close(s->connection);
    memory_free(s);
}

/* Numbers of the type `numeric` get the mark of a decimal. NaN and the infinities are strings. */
static void add_json_line(void *lines, const struct pg_result *row)
{
    struct mill_cursor c;
    struct json_item item;
    const char *json = postgres_row_value(row, 0);
    const char *copied = json;
    bool is_open = mill_json_begin(&c, json, strlen(json));
    for (int column = 1; is_open && json_next_item(&c, &item); column++) {
        uint32_t oid = postgres_row_type(row, column);
        bool is_numeric = oid == OID_NUMERIC || oid == OID_NUMERIC_ARRAY;
        for (size_t n = 0; is_numeric && n < item.value.size; n++) {
            const char *at = item.value.data + n;
            if (strchr(":[,", at[-1]) != NULL && strchr("-0123456789", *at) != NULL) {
                (void)!buffer_append(lines, copied, (size_t)(at - copied));
                (void)!buffer_append(lines, JSON_DECIMAL_MARK, JSON_DECIMAL_MARK_BYTES);
                copied = at;
            }
        }
    }
    (void)!buffer_printf(lines, "%s\n", copied);
}

static int run_with_rows(struct postgres *p, const struct own_statement *s, struct buffer *lines,
                         struct error *e)
{
    OWNED char *query = text_format(
        "WITH q AS (%s\n) SELECT replace(row_to_json(q.*)::text, chr(10), ' '), q.* FROM q",
        s->text);
    return postgres_read_rows(p, query, s->texts, s->count, add_json_line, lines, e);
}

static int run_without_rows(struct postgres *p, const struct own_statement *s, struct error *e)
{
    OWNED_TEXTS values = {0};
    int rc = postgres_run(p, s->text, s->texts, s->count, &values, e);
    if (rc == 0 && values.count > 0) {
        rc = error_set(e, MILL_EINVAL, "only the rows of SELECT, VALUES and RETURNING can be read");
    }
    return rc;
}

static int run_own_statement(void *self, const struct own_statement *s, struct buffer *lines,
                             struct error *e)
{
    struct statement_session *session = self;
    struct postgres *p = session->connection;
    /* The COMMIT of a failed transaction rolls back without an error. A query there has one. */
    bool is_checked = session->has_failed && strcasestr(s->text, "rollback") == NULL;
    int rc = is_checked ? postgres_run(p, "SELECT 1", NULL, 0, NULL, e) : 0;
    if (rc == 0) {
        rc = s->has_rows ? run_with_rows(p, s, lines, e) : run_without_rows(p, s, e);
    }
    session->has_failed = rc != 0;
    return rc;
}

const struct statement_ops statement_postgres = {
    .address = "url",
    .open = open_statements,
    .close = close_statements,
    .run = run_own_statement,
};
