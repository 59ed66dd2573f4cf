/*
 * Writes rows into a table of SQLite, one by one. Rows that send the same columns share their
 * prepared statements.
 *
 * Owner: the function that writes a row batch; its columns must not change meanwhile.
 */
#pragma once

#include "connectors/sqlite/sqlite.h"
#include "pipeline/output/sql/row_batch.h"

#define SQLITE_ROWS_SHAPES 256

struct sqlite_shape {
    bool *sent;                  /**< see row_batch_find_sent; NULL: the slot is free */
    struct sqlite3_stmt *update; /**< runs first; or NULL */
    struct sqlite3_stmt *main;
};

struct sqlite_rows {
    struct sqlite *client;
    struct row_batch *row_batch;
    const char *on_conflict;
    bool may_fail_halfway; /**< the schema may have a FAIL, which keeps what a statement has done */
    struct sqlite_shape removal;
    struct sqlite_shape shapes[SQLITE_ROWS_SHAPES]; /**< by a hash of `sent` */
    struct sqlite_shape *last;
    struct buffer scratch;
};

/** Call sqlite_rows_close in any case. */
int sqlite_rows_open(struct sqlite_rows *r, struct sqlite *client, struct row_batch *row_batch,
                     struct error *e);
void sqlite_rows_close(struct sqlite_rows *r);

/** Give a shape's statements the values of a row, or refuse the row. It needs only `row_batch` and
 *  `scratch` of r. */
void sqlite_rows_bind(struct sqlite_rows *r, struct row_batch_row *row,
                      const struct sqlite_shape *shape);
/** Does nothing for a row with a refusal. One with a value that does not fit its column gets one.
 *  @return as sqlite_execute */
int sqlite_rows_write(struct sqlite_rows *r, struct row_batch_row *row, struct error *e);
