/* Statements of connectors in Lua. The server turns their rows into JSON. */
#include "connectors/postgres/postgres.h"
#include "pipeline/client/statement_ops.h"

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

static void add_json_line(void *lines, const char *json, const char *unused)
{
    (void)unused;
    (void)!buffer_printf(lines, "%s\n", json);
}

static int run_with_rows(struct postgres *p, const struct own_statement *s, struct buffer *lines,
                         struct error *e)
{
    OWNED char *query = text_format(
        "WITH q AS (%s\n) SELECT replace(row_to_json(q.*)::text, chr(10), ' '), 0 FROM q", s->text);
    struct texts parameters = {0};
    for (uint32_t i = 0; i < s->count; i++) {
        texts_add(&parameters, memory_text(s->texts[i]));
    }
    int rc = postgres_read_pairs(p, query, &parameters, add_json_line, lines, e);
    texts_clear(&parameters);
    return rc;
}

static int run_without_rows(struct postgres *p, const struct own_statement *s, struct error *e)
{
    struct texts values = {0};
    int rc = postgres_run(p, s->text, s->texts, s->count, &values, e);
    if (rc == 0 && values.count > 0) {
        rc = error_set(e, MILL_EINVAL, "only the rows of SELECT, VALUES and RETURNING can be read");
    }
    texts_clear(&values);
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
