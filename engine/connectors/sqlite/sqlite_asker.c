/*
 * One prepared statement runs for each key, all in one read transaction. Keys are bound with their
 * own types; SQLite converts them to the column's type.
 */
#include "connectors/sqlite/sqlite.h"
#include "pipeline/client/lookup/asker_ops.h"
#include "pipeline/client/lookup/key_text.h"
#include "pipeline/data/json/json.h"

struct database {
    struct asker base;
    bool has_all_rows;
    struct sqlite *connection;
    struct buffer rows;
};

static int open_database(void *self, struct error *e)
{
    (void)e;
    struct database *d = self;
    const struct settings *settings = d->base.settings;
    d->has_all_rows = settings_flag(settings, "has_all_rows");
    d->rows.max = settings_count(settings, "answer_bytes_max");
    return 0;
}

static void disconnect(void *self)
{
    struct database *d = self;
    sqlite_close(d->connection);
    d->connection = NULL;
}

static void close_database(void *self)
{
    struct database *d = self;
    buffer_deinit(&d->rows);
}

/* @return NULL, or what is wrong with the key */
static const char *bind_key(struct sqlite3_stmt *query, struct answers *answers, uint32_t key)
{
    struct key_cells cells;
    const char *wrong = key_cells_read(answers->keys[key], &answers->arena, &cells);
    for (uint32_t i = 0; wrong == NULL && i < cells.count; i++) {
        if (cells.parts[i].kind == MILL_UINT64) { /* too large for an INTEGER */
            OWNED_BUFFER digits = {.max = KEY_TEXT_BYTES_MAX};
            key_text_add(&cells.parts[i], &digits);
            struct slice text = {arena_copy(&answers->arena, digits.data, digits.size),
                                 digits.size};
            cells.parts[i] = cell_bytes(MILL_STRING, text);
        }
    }
    return wrong != NULL || sqlite_bind_all(query, cells.parts, cells.count) ? wrong
                                                                             : KEY_ELEMENTS_DIFFER;
}

static int ask_key(struct database *d, struct sqlite3_stmt *query, struct answers *answers,
                   uint32_t key, struct error *e)
{
    const char *wrong = bind_key(query, answers, key);
    if (wrong != NULL) {
        answers_fail(answers, key, wrong);
        return 0;
    }
    buffer_clear(&d->rows);
    json_add_text(&d->rows, d->has_all_rows ? "[" : "");
    int count =
        sqlite_read_rows(d->connection, query, d->has_all_rows ? INT32_MAX : 1, &d->rows, e);
    json_add_text(&d->rows, d->has_all_rows ? "]" : "");
    if (count == MILL_EREJECTED) {
        answers_fail(answers, key, e->message);
    } else if (count < 0) {
        return count;
    } else if (count == 0) {
        answers_miss(answers, key);
    } else if (d->rows.failed) {
        answers_fail_by_size(answers, key);
    } else if (count > 1 && !d->has_all_rows) {
        answers_fail_by_rows(answers, key);
    } else {
        answers_take(answers, key, buffer_slice(&d->rows), ANSWER_JSON);
    }
    return 0;
}

static int ask_database(void *self, struct answers *answers, struct error *e)
{
    struct database *d = self;
    struct sqlite3_stmt *query = NULL;
    int rc = d->connection == NULL
                 ? sqlite_open_to_read(&d->connection, d->base.settings, d->base.is_stopped, e)
                 : 0;
    rc = rc == 0 ? sqlite_run(d->connection, "BEGIN", NULL, 0, NULL, e) : rc;
    /* This takes the lock and reads the schema, so a table that is gone is not a key's failure. */
    const char *first_read = "SELECT 1 FROM sqlite_master LIMIT 1";
    rc = rc == 0 ? sqlite_run(d->connection, first_read, NULL, 0, NULL, e) : rc;
    const char *text = settings_text(d->base.settings, "query");
    rc = rc == 0 ? sqlite_prepare_query(d->connection, text, &query, e) : rc;
    for (uint32_t i = 0; rc == 0 && i < answers->count && !answers_are_full(answers); i++) {
        rc = timeout_check(&(struct timeout){INT64_MAX, d->base.is_stopped}, 0, e);
        if (rc == 0 && answers->items[i].kind == ANSWER_NOT_ASKED) {
            rc = ask_key(d, query, answers, i, e);
        }
    }
    sqlite_forget(query);
    return rc == 0 ? sqlite_run(d->connection, "COMMIT", NULL, 0, NULL, e) : rc;
}

const struct asker_ops asker_sqlite = {.server = "sqlite",
                                       .size = sizeof(struct database),
                                       .open = open_database,
                                       .close = close_database,
                                       .ask = ask_database,
                                       .disconnect = disconnect};
