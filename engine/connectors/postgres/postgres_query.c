/* The query of a mill.table, and the types of the columns of any query or table. */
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

/* The key of a table without one is made of all columns. equality.lua has the rules for keys. */
static const char reformed_query[] =
    "WITH RECURSIVE columns AS ("
    " SELECT name, atttypid AS type, attcollation"
    " FROM pg_attribute JOIN pg_class c ON c.oid = attrelid"
    " LEFT JOIN pg_index ON indrelid = attrelid AND indisvalid AND indimmediate"
    "  AND CASE relreplident WHEN 'i' THEN indisreplident ELSE indisprimary END,"
    " unnest(ARRAY[attname::text, CASE WHEN indkey IS NULL THEN '#'"
    "  ELSE '#' || array_position((indkey::int2[])[0:indnkeyatts - 1], attnum) END]) name"
    " WHERE attrelid = $1::regclass AND attnum > 0 AND NOT attisdropped AND name IS NOT NULL"
    " UNION SELECT name, CASE typtype WHEN 'd' THEN typbasetype ELSE typelem END, attcollation"
    " FROM columns JOIN pg_type t ON t.oid = type WHERE typtype = 'd' OR typcategory = 'A')"
    " SELECT name, shown, use FROM columns JOIN pg_type t ON t.oid = type JOIN (VALUES"
    "  ('money', 'money', ''), ('bpchar', 'char(n)', ''), ('citext', 'citext', 'key'),"
    "  ('interval', 'interval', 'key'), ('date', 'date', 'met <timestamp><timestamptz>'),"
    "  ('timestamp', 'timestamp', 'met <timestamptz>'), ('cidr', 'cidr', 'met <inet>'),"
    "  ('float4', 'real', 'met <int2><int4><int8><numeric><float8>'),"
    "  ('float8', 'double precision', 'met <int2><int4><int8><numeric>'),"
    "  ('uuid', 'uuid', 'met <text><varchar><bpchar><citext><name><>'))"
    " v (typname, shown, use) USING (typname)"
    " UNION SELECT name, typname::text, 'type' FROM columns JOIN pg_type t ON t.oid = type"
    " UNION SELECT name, 'a text with its collation', 'key' FROM columns"
    " JOIN pg_collation l ON l.oid = attcollation"
    " WHERE to_json(l) ->> 'collisdeterministic' = 'false' ORDER BY 1 DESC, 2";

static int list_reformed(const struct settings *settings, struct texts *into, struct error *e)
{
    const char *relation = settings_text(settings, "relation");
    struct postgres *p = NULL;
    OWNED char *parameters = NULL;
    OWNED_TEXTS columns = {0};
    int rc = postgres_open(&p, settings, NULL, e);
    if (rc == 0 && relation != NULL) {
        rc = postgres_run(p, reformed_query, &relation, 1, into, e);
    } else if (rc == 0) {
        rc = postgres_describe(p, settings_text(settings, "query"), &parameters, &columns, e);
        result_forms_list_reformed(&columns, into);
    }
    postgres_close(p);
    return rc;
}

const struct query_ops query_postgres = {
    .server = "postgres", .read = read_query, .list_reformed = list_reformed};
