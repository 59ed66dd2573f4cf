/* The statements with which a sync reads a table of SQLite back. */
#pragma once

#include "connectors/sqlite/sqlite.h"
#include "pipeline/output/sql/read_back.h"

/* JSON has no blobs, and SQLite would write only 15 digits of a float there. */
#define SQLITE_KEY                                                                                 \
    "json_array(<k, |CASE typeof(t.%n) WHEN 'blob' THEN json_array(hex(t.%n)) "                    \
    "WHEN 'real' THEN json(quote(t.%n)) ELSE t.%n END>)"

#define SQLITE_ROWS_OF_KEYS "FROM %t AS t WHERE " SQLITE_KEY " IN (SELECT value FROM json_each($1))"

/* These are the functions of struct read_back_ops. */
int sqlite_read_back_look_up(struct sqlite *client, struct read_back_rows *r, struct error *e);
int sqlite_read_back_list(struct sqlite *client, const char *query, struct read_back_rows *bound,
                          read_back_key_fn fn, void *context, struct error *e);
int sqlite_read_back_save(struct sqlite *client, const char *query, const char *keys,
                          struct sync_saved *saved, struct error *e);
