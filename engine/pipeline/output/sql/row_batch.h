/*
 * A row batch holds rows of an epoch, cut into the columns of a table. With a key, it keeps only
 * the last row of each key. An epoch that does not fit is written in several row batches, in one
 * transaction.
 *
 *     ["ann", {"n": 1}]              user │ n │ city
 *     ["bob", null]          ─►      bob  │   │         deletes
 *     ["ann", {"city": "Rome"}]      ann  │   │ Rome
 *
 * With the setting `missing`, all rows of a key stay, since each changes only some columns.
 * A field without a column adds a column to the struct columns, but not yet to the database. Pure.
 */
#pragma once

#include "pipeline/data/keyset.h"
#include "pipeline/output/row_fields.h"
#include "pipeline/output/sql/columns.h"
#include "pipeline/output/sql/exact_numbers.h"

struct row_batch_row {
    struct slice bytes; /**< as the epoch has it */
    const struct mill_cell *cells;
    const char *refusal; /**< why it cannot go into the table; or NULL */
    uint32_t width;      /**< of `cells`; later columns are empty */
    uint32_t key;        /**< equal keys have the same number in a row batch */
    bool deletes;
    bool is_replaced;
};

struct row_batch {
    struct columns *columns;
    struct row_batch_row *rows;
    uint32_t count;
    uint32_t misfits; /**< rows that were refused for their form or a type, not for a constraint */
    /** A column for which a row had two different values; or NULL. */
    const struct column *contested;
    struct number_losses losses;
    bool keeps_digits; /**< set by the owner: a column of numbers can keep any number of digits */
    /** Set by the owner: the setting `checked_keys` with which the rows were made; or NULL. */
    const char *checked_then;
    /** Set by the owner: the rows are pairs, but the script now gives the output only values. */
    bool prefers_fields;

    uint32_t capacity;
    bool is_keyed;
    bool keeps_values_whole;
    bool wants_only_key; /**< of the row that is being added */
    bool is_in_key;      /**< the fields that are being added are those of a pair's key */
    struct slice value_name;
    struct column *key_columns[LIMIT_KEY_COLUMNS_MAX]; /**< the columns that get a pair's key */
    uint32_t key_column_count;
    struct mill_cell *cells; /**< of the row that is being added */
    struct keyset keys;
    uint32_t *row_of_key;
    uint32_t key_capacity;
    struct buffer key;
    struct buffer scratch;
    struct arena arena;
};

/** @param columns  borrowed  @param is_keyed  the rows are pairs */
void row_batch_init(struct row_batch *s, struct columns *columns, bool is_keyed);
void row_batch_deinit(struct row_batch *s);
void row_batch_clear(struct row_batch *s);

/** @param bytes  a row of the format "rows"; it is copied */
void row_batch_add(struct row_batch *s, struct slice bytes);
bool row_batch_is_full(const struct row_batch *s);
/** Call this after the last row. Removes each row that a later row of its key replaces. */
void row_batch_finish(struct row_batch *s);

/** Refuse a row. If it is refused already, it keeps that reason. @param reason  is copied */
void row_batch_refuse(struct row_batch *s, struct row_batch_row *row, const char *reason,
                      bool is_misfit);

/** A null is MILL_EMPTY like a missing field, but has `known` set. */
static inline const struct mill_cell *row_batch_cell(const struct row_batch_row *row,
                                                     uint32_t column)
{
    static const struct mill_cell empty = {.kind = MILL_EMPTY};
    return column < row->width ? &row->cells[column] : &empty;
}

/** Whether a cell sets its column. A null does so only if the script keeps nulls. */
static inline bool row_batch_gives(const struct columns *c, const struct mill_cell *cell)
{
    return cell->kind != MILL_EMPTY || (cell->known != 0 && c->keeps_nulls);
}

/** Find the columns for which the statement of a row has a value.
 *  @param has_fallbacks  the statement can put a column's `fallback` in the place of NULL
 *  @param sent           out: a flag for each column */
void row_batch_find_sent(const struct columns *c, const struct row_batch_row *row,
                         bool has_fallbacks, bool *sent);
