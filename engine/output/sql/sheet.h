/*
 * A sheet holds rows of an epoch, cut into the columns of a table. With a key, it keeps only the
 * last row of each key. An epoch that does not fit is written sheet by sheet, in one transaction.
 *
 *     ["ann", {"n": 1}]              user │ n │ city
 *     ["bob", null]          ─►      bob  │   │         deletes
 *     ["ann", {"city": "Rome"}]      ann  │   │ Rome
 *
 * A field without a column adds one to the struct columns, but not yet to the database. Pure.
 */
#pragma once

#include "data/keyset.h"
#include "output/row_parts.h"
#include "output/sql/columns.h"

struct sheet_row {
    struct slice bytes; /**< as the epoch has it */
    const struct mill_cell *cells;
    const char *refusal; /**< why it cannot go into the table; or NULL */
    uint32_t width;      /**< of `cells`; later columns are empty */
    bool deletes;
    bool is_replaced;
};

struct sheet {
    struct columns *columns;
    struct sheet_row *rows;
    uint32_t count;
    uint32_t misfits; /**< rows that were refused for their form or a type, not for a constraint */
    const struct column *contested; /**< a row had two different values for it; or NULL */
    bool
        keeps_digits; /**< set by the owner: a long number of JSON stays text, and is not rounded */

    uint32_t capacity;
    bool is_keyed;
    bool keeps_values_whole;
    struct slice value_name;
    struct column *key_parts[LIMIT_KEY_COLUMNS_MAX]; /**< get the key of a pair */
    uint32_t key_part_count;
    struct mill_cell *cells; /**< of the row that is being added */
    struct keyset keys;
    uint32_t *row_of_key;
    uint32_t key_capacity;
    struct buffer key;
    struct buffer scratch;
    struct arena arena;
};

/** @param columns  borrowed  @param is_keyed  the rows are pairs */
void sheet_init(struct sheet *s, struct columns *columns, bool is_keyed);
void sheet_deinit(struct sheet *s);
void sheet_clear(struct sheet *s);

/** @param bytes  a row of the format "rows"; it is copied */
void sheet_add(struct sheet *s, struct slice bytes);
bool sheet_is_full(const struct sheet *s);
/** No more rows come: remove those that later ones have replaced. */
void sheet_finish(struct sheet *s);

/** The first reason counts. @param reason  is copied */
void sheet_refuse(struct sheet *s, struct sheet_row *row, const char *reason, bool is_misfit);

static inline const struct mill_cell *sheet_cell(const struct sheet_row *row, uint32_t column)
{
    static const struct mill_cell empty = {.kind = MILL_EMPTY};
    return column < row->width ? &row->cells[column] : &empty;
}

/** Whether the statement for a row has a parameter for a column. */
static inline bool sheet_row_uses(const struct sheet_row *row, const struct column *column)
{
    return row->deletes ? column->is_key : column->is_written;
}
