/*
 * Reads a table back for a sync (output/sync/sync_comparison.h). The database itself compares each
 * row, after it has converted the values as it would to store them. So a rounded number, a time in
 * another spelling or a key in other case is no difference. Nothing is written, and no statement
 * holds a transaction open.
 *
 * A column is not compared if the row has no value for it, and its default is computed.
 *
 * @thread publishing
 */
#pragma once

#include "pipeline/output/sql/dialect.h"
#include "pipeline/output/sql/statement.h"
#include "pipeline/output/sync/sync_comparison.h"

/** Rows that send the same columns. */
struct read_back_rows {
    struct row_batch *batch;
    /** As those of the batch, but only the compared ones count as written. */
    const struct columns *columns;
    const bool *sent;
    struct row_batch_row *rows; /**< without refusals */
    uint32_t count;
    struct sync_found *found; /**< out: one for each row; all zero at first */
    struct arena *arena;      /**< for the texts of `found` */
};

/** @param key  as read_back_ops.key gives it */
typedef int (*read_back_key_fn)(void *context, struct slice key, bool is_open, struct error *e);

/** What differs between the databases. The functions return as those of struct dialect. */
struct read_back_ops {
    /** The pattern (statement.h) of the key of the row `t`, as a JSON array. */
    const char *key;
    /** The patterns of the statements that read and delete the rows of a JSON array $1 of such
     *  keys. */
    const char *selection;
    const char *removal;
    size_t keys_bytes; /**< that $1 should have */
    /** Run the `selection`, and pass on each row as an object of JSON. */
    int (*save)(struct sql_output *o, const char *query, const char *keys, struct sync_saved *saved,
                struct error *e);
    /** @return MILL_EREJECTED if any row has a value that the table cannot take */
    int (*look_up)(struct sql_output *o, struct read_back_rows *r, struct error *e);
    /**
     * Run "SELECT key, is_open FROM ...", and pass its rows on as they come.
     * @param bound  has one row with one column, for which the query has the pattern `bound`; or
     * NULL
     */
    int (*list)(struct sql_output *o, const char *query, struct read_back_rows *bound,
                read_back_key_fn fn, void *context, struct error *e);
    const char *bound;
};

extern const struct sync_reader read_back_reader;
