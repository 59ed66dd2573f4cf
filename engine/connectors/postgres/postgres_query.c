/* The query of a mill.table, and the types of any query's columns. */
#include "connectors/postgres/result_forms.h"
#include "pipeline/client/lookup/query_ops.h"

static int read_rows(struct postgres *p, const struct settings *settings, struct buffer *lines,
                     struct error *e)
{
    /* A column of the type json keeps its line ends. The query may end in a comment. */
    const char *own = settings_text(settings, "query");
    OWNED char *query =
        text_format("SELECT replace(row_to_json(q.*)::text, chr(10), ' ') FROM (%s\n) q", own);
    OWNED char *plain = text_format("SELECT * FROM (%s\n) q", own);
    OWNED char *parameters = NULL;
    OWNED_TEXTS columns = {0};
    struct result_forms forms = {.style.keeps_values = settings_flag(settings, "keeps_values")};
    int rc = postgres_read_lines(p, query, lines, e);
    rc = rc == 0 ? postgres_describe(p, plain, &parameters, &columns, e) : rc;
    rc = rc == 0 ? result_forms_find(&forms, p, &columns, e) : rc;
    if (rc == 0) {
        result_forms_rewrite(&forms, lines);
    }
    result_forms_deinit(&forms);
    return rc == 0 && lines->failed ? MILL_ELIMIT : rc;
}

static int read_query(const struct settings *settings, const atomic_bool *is_stopped,
                      struct buffer *lines, struct error *e)
{
    struct postgres *p = NULL;
    int rc = postgres_open(&p, settings, is_stopped, e);
    rc = rc == 0 ? postgres_run(p, "BEGIN READ ONLY", NULL, 0, NULL, e) : rc;
    rc = rc == 0 ? read_rows(p, settings, lines, e) : rc;
    rc = rc == 0 ? postgres_run(p, "COMMIT", NULL, 0, NULL, e) : rc;
    postgres_close(p);
    return rc;
}

static int list_reformed(const struct settings *settings, struct texts *into, struct error *e)
{
    struct postgres *p = NULL;
    OWNED char *parameters = NULL;
    OWNED_TEXTS columns = {0};
    int rc = postgres_open(&p, settings, NULL, e);
    rc = rc == 0 ? postgres_describe(p, settings_text(settings, "query"), &parameters, &columns, e)
                 : rc;
    postgres_close(p);
    result_forms_list_reformed(&columns, into);
    return rc;
}

const struct query_ops query_postgres = {
    .server = "postgres", .read = read_query, .list_reformed = list_reformed};
