/*
 * The server, and the publication. catalog_table.c reads the tables.
 */
#include "connectors/postgres/follow/catalog.h"

#include <stdlib.h>

#include "base/log.h"

#define VERSION_MIN 150000
#define PUBLICATION_OPTIONS                                                                        \
    "publish = 'insert, update, delete, truncate', publish_via_partition_root = true"

int pg_query(struct postgres *server, const char *query, const char *const *parameters,
             uint32_t width, struct texts *values, struct error *e)
{
    uint32_t count = 0;
    while (parameters != NULL && parameters[count] != NULL) {
        count++;
    }
    texts_clear(values);
    int rc = postgres_run(server, query, parameters, count, values, e);
    return rc == 0 ? (int)(values->count / width) : rc;
}

int pg_query_row(struct postgres *server, const char *query, const char *const *parameters,
                 uint32_t width, struct texts *values, struct error *e)
{
    int rows = pg_query(server, query, parameters, width, values, e);
    if (rows == 0) {
        error_set(e, MILL_EDOWN, "the server has given no row for %.60s", query);
        return MILL_EDOWN;
    }
    return rows < 0 ? rows : 0;
}

uint64_t pg_number(const char *value)
{
    return strtoull(value, NULL, 10);
}

void pg_add_name(struct buffer *sql, const char *name)
{
    (void)!buffer_append_byte(sql, '"');
    for (; *name != '\0'; name++) {
        (void)!buffer_append(sql, *name == '"' ? "\"\"" : name, *name == '"' ? 2 : 1);
    }
    (void)!buffer_append_byte(sql, '"');
}

/* --- the server --- */

int pg_prepare_session(struct postgres *server, struct error *e)
{
    return postgres_run(
        server,
        "SELECT set_config(name, value, false) FROM pg_settings JOIN (VALUES"
        " ('DateStyle', 'ISO'), ('TimeZone', 'UTC'), ('IntervalStyle', 'postgres'),"
        " ('extra_float_digits', '3'), ('bytea_output', 'hex'), ('lc_monetary', 'C'),"
        " ('row_security', 'off'), ('jit', 'off'), ('default_transaction_read_only', 'off'),"
        " ('statement_timeout', '0'), ('transaction_timeout', '0'), ('lock_timeout', '0'),"
        " ('idle_in_transaction_session_timeout', '0'), ('idle_session_timeout', '0'),"
        " ('tcp_keepalives_idle', '30'), ('tcp_keepalives_interval', '5')"
        ") v (name, value) USING (name)",
        NULL, 0, NULL, e);
}

static int check_server(struct pg_catalog *c, struct error *e)
{
    enum { VERSION, USER, WAL_LEVEL, IS_STANDBY, KEEP_SIZE, WIDTH };
    OWNED_TEXTS v = {0};
    int rc = pg_query_row(c->server,
                          "SELECT current_setting('server_version_num'), quote_ident(session_user),"
                          " current_setting('wal_level'), pg_is_in_recovery(),"
                          " current_setting('max_slot_wal_keep_size', true)",
                          NULL, WIDTH, &v, e);
    if (rc != 0) {
        return rc;
    }
    c->version = pg_number(v.items[VERSION]);
    c->user = memory_text(v.items[USER]);
    if (c->version < VERSION_MIN) {
        return error_set(
            e, MILL_EIO,
            "following tables needs PostgreSQL 15 or later; with an older server, poll a query");
    }
    if (*v.items[IS_STANDBY] == 't') {
        return error_set(e, MILL_EDOWN,
                         "the server is a standby; name the primary in the url, or list both hosts "
                         "and add ?target_session_attrs=primary");
    }
    if (strcmp(v.items[WAL_LEVEL], "logical") != 0) {
        return error_set(e, MILL_EIO,
                         "the server's wal_level is %s. Run this as a superuser, and restart the "
                         "server: ALTER SYSTEM SET wal_level = logical;",
                         v.items[WAL_LEVEL]);
    }
    if (strcmp(v.items[KEEP_SIZE], "-1") == 0) {
        log_warn_once(c->slot,
                      "%s: nothing limits the WAL that this slot retains, so a job that stays "
                      "stopped can fill the server's disk. Set a limit: ALTER SYSTEM SET "
                      "max_slot_wal_keep_size = '10GB'; SELECT pg_reload_conf();",
                      c->slot);
    }
    return 0;
}

int pg_catalog_open(struct pg_catalog *c, const struct settings *settings,
                    const atomic_bool *is_stopped, struct error *e)
{
    *c = (struct pg_catalog){.slot = settings_text(settings, "slot")};
    int rc = postgres_open(&c->server, settings, is_stopped, e);
    rc = rc == 0 ? check_server(c, e) : rc;
    rc = rc == 0 ? pg_prepare_session(c->server, e) : rc;
    return rc == 0 ? postgres_run(c->server, "SET lock_timeout = '10s'", NULL, 0, NULL, e) : rc;
}

void pg_catalog_close(struct pg_catalog *c)
{
    postgres_close(c->server);
    memory_free(c->user);
    *c = (struct pg_catalog){.slot = c->slot};
}

/* A domain is its base type. Arrays of arrays, which domains allow, have their elements as texts.
 */
int pg_find_forms(const struct pg_catalog *c, struct pg_layout *l, struct error *e)
{
    OWNED_BUFFER oids = {.max = SIZE_MAX / 2};
    OWNED_TEXTS v = {0};
    for (uint32_t i = 0; i < l->count; i++) {
        (void)!buffer_printf(&oids, "%s%u", i == 0 ? "" : ",", l->columns[i].type_oid);
    }
    (void)!buffer_append_byte(&oids, 0);
    int rows =
        pg_query(c->server,
                 "WITH RECURSIVE r (type, place, is_array, step) AS ("
                 " SELECT *, false, 0 FROM unnest(string_to_array($1, ',')::oid[]) WITH ORDINALITY"
                 " UNION ALL SELECT CASE typtype WHEN 'd' THEN typbasetype ELSE typelem END, place,"
                 "  is_array OR typtype <> 'd', step + 1 FROM r JOIN pg_type t ON t.oid = type"
                 " WHERE typtype = 'd' OR NOT is_array AND typoutput = 'array_out'::regproc AND "
                 "typdelim = ',')"
                 "SELECT DISTINCT ON (place) type, is_array FROM r ORDER BY place, step DESC",
                 (const char *[]){oids.data, NULL}, 2, &v, e);
    for (size_t i = 0; (int)i < rows && i < l->count; i++) {
        l->columns[i].type = (struct pg_type){pg_form_of((uint32_t)pg_number(v.items[2 * i])),
                                              *v.items[2 * i + 1] == 't'};
    }
    return rows < 0 ? rows : 0;
}

/* --- the publication --- */

int pg_publication_read(struct pg_catalog *c, struct error *e)
{
    enum { OID, VERSION, SENDS_ALL, SENDS_GENERATED, WIDTH };
    OWNED_TEXTS v = {0};
    int rows = pg_query(
        c->server,
        "SELECT oid, xmin, pubinsert AND pubupdate AND pubdelete AND pubtruncate AND pubviaroot,"
        " to_jsonb(p) ->> 'pubgencols' = 's' FROM pg_publication p WHERE pubname = $1",
        (const char *[]){c->slot, NULL}, WIDTH, &v, e);
    if (rows <= 0) {
        c->publication = 0;
        c->sends_generated = c->version >= PG_VERSION_WITH_GENERATED;
        return rows;
    }
    c->publication = pg_number(v.items[OID]);
    c->publication_version = pg_number(v.items[VERSION]);
    c->sends_generated = *v.items[SENDS_GENERATED] == 't';
    if (*v.items[SENDS_ALL] != 't') {
        return error_set(e, MILL_EIO,
                         "the publication leaves changes out. Drop it, so that the job can make "
                         "its own: DROP PUBLICATION \"%s\";",
                         c->slot);
    }
    return 0;
}

/* Count the published tables that the script does not have. Refuses a list in which a change would
 * belong to two tables, since the server sends it for only one. */
static int count_others(const struct pg_catalog *c, const char *oids, struct error *e)
{
    OWNED_TEXTS v = {0};
    int rc = pg_query_row(
        c->server,
        "WITH ours AS (SELECT * FROM unnest(string_to_array($1, ',')::oid[])"
        " WITH ORDINALITY o (t, n)) "
        "SELECT (SELECT count(*) FROM pg_publication_rel JOIN pg_publication p ON p.oid = prpubid"
        "  WHERE pubname = $2 AND prrelid NOT IN (SELECT t FROM ours)),"
        " (SELECT a.t::regclass FROM ours a, ours b WHERE a.n <> b.n"
        "  AND (a.t = b.t OR b.t IN (SELECT pg_partition_ancestors(a.t))) LIMIT 1)",
        (const char *[]){oids, c->slot, NULL}, 2, &v, e);
    if (rc == 0 && *v.items[1] != '\0') {
        return error_set(e, MILL_EIO,
                         "the script follows %s twice, under two names or as a partition; follow "
                         "it once, and use that stream twice",
                         v.items[1]);
    }
    return rc == 0 ? (int)pg_number(v.items[0]) : rc;
}

int pg_publication_update(struct pg_catalog *c, const struct pg_table *tables, uint32_t count,
                          struct error *e)
{
    OWNED_BUFFER oids = {.max = SIZE_MAX / 2};
    OWNED_BUFFER sql = {.max = SIZE_MAX / 2};
    bool is_new = c->publication == 0;
    bool lacks_some = false;
    (void)!buffer_printf(&sql, "%s PUBLICATION \"%s\" %s TABLE", is_new ? "CREATE" : "ALTER",
                         c->slot, is_new ? "FOR" : "SET");
    for (uint32_t i = 0; i < count; i++) {
        (void)!buffer_printf(&oids, "%s%u", i == 0 ? "" : ",", tables[i].oid);
        (void)!buffer_printf(&sql, "%s ONLY %s", i == 0 ? "" : ",", tables[i].quoted);
        lacks_some = lacks_some || tables[i].shape.membership == 0;
    }
    if (is_new) {
        (void)!buffer_printf(&sql, " WITH (" PUBLICATION_OPTIONS "%s)",
                             c->sends_generated ? ", publish_generated_columns = stored" : "");
    }
    (void)!buffer_append_byte(&oids, 0);
    (void)!buffer_append_byte(&sql, 0);
    int others = count_others(c, oids.data, e);
    if (others < 0 || (others == 0 && !lacks_some)) {
        return others;
    }
    if (others > 0) {
        log_info("%s: the publication has tables that the script does not follow, so it needs: %s;",
                 c->slot, sql.data);
    }
    struct error why = {0};
    int rc = postgres_run(c->server, sql.data, NULL, 0, NULL, &why);
    if (rc == MILL_EIO && !lacks_some) {
        log_warn_once(sql.data,
                      "%s: only the owner of the publication can take tables out of it: %s;",
                      c->slot, sql.data);
        return 0;
    }
    if (rc == MILL_EIO) {
        return error_set(e, rc, "%s may not publish the tables: %s. Run this as a superuser: %s;",
                         c->user, why.message, sql.data);
    }
    return rc == 0 ? 0 : error_set(e, rc, "publishing the tables: %s", why.message);
}
