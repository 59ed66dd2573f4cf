/*
 * The server and its types. catalog_table.c reads the tables.
 */
#include "connectors/postgres/follow/catalog.h"

#include <stdlib.h>

#include "base/hash.h"
#include "base/log.h"

#define VERSION_MIN 150000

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

void pg_mix(uint64_t *hash, const char *value)
{
    *hash = hash_bytes_seeded(value, strlen(value), *hash);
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
        " ('client_encoding', "
        "  CASE getdatabaseencoding() WHEN 'SQL_ASCII' THEN 'SQL_ASCII' ELSE 'UTF8' END),"
        " ('tcp_keepalives_idle', '30'), ('tcp_keepalives_interval', '5')"
        ") v (name, value) USING (name)",
        NULL, 0, NULL, e);
}

static int check_server(struct pg_catalog *c, struct error *e)
{
    enum { VERSION, USER, WAL_LEVEL, IS_STANDBY, KEEP_SIZE, ENCODING, WIDTH };
    OWNED_TEXTS v = {0};
    int rc = pg_query_row(c->server,
                          "SELECT current_setting('server_version_num'), quote_ident(session_user),"
                          " current_setting('wal_level'), pg_is_in_recovery(),"
                          " current_setting('max_slot_wal_keep_size', true), getdatabaseencoding()",
                          NULL, WIDTH, &v, e);
    if (rc != 0) {
        return rc;
    }
    c->version = pg_number(v.items[VERSION]);
    c->user = memory_text(v.items[USER]);
    pg_charset_init(&c->charset, v.items[ENCODING], c->server);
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

/* What the application's sessions have, before this one gets its own. */
static int read_defaults(struct pg_catalog *c, const struct settings *settings, struct error *e)
{
    OWNED_TEXTS v = {0};
    int rc = pg_query_row(c->server, "SELECT " PG_MONEY_DIGITS ", current_setting('TimeZone')",
                          NULL, 2, &v, e);
    if (rc == 0) {
        c->style = (struct pg_style){settings_flag(settings, "keeps_values"), true,
                                     (uint8_t)pg_number(v.items[0])};
        c->zone = memory_text(v.items[1]);
    }
    return rc;
}

int pg_catalog_open(struct pg_catalog *c, const struct settings *settings,
                    const atomic_bool *is_stopped, struct error *e)
{
    *c = (struct pg_catalog){.slot = settings_text(settings, "slot")};
    int rc = postgres_open(&c->server, settings, is_stopped, e);
    rc = rc == 0 ? check_server(c, e) : rc;
    rc = rc == 0 ? read_defaults(c, settings, e) : rc;
    rc = rc == 0 ? pg_prepare_session(c->server, e) : rc;
    return rc == 0 ? postgres_run(c->server, "SET lock_timeout = '10s'", NULL, 0, NULL, e) : rc;
}

void pg_catalog_close(struct pg_catalog *c)
{
    pg_charset_deinit(&c->charset);
    postgres_close(c->server);
    memory_free(c->user);
    memory_free(c->zone);
    *c = (struct pg_catalog){.slot = c->slot};
}
