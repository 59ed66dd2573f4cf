/*
 * Splits a JSON row into the values of columns. A row is a value, [key, value], or
 * [key, value, window]. It needs no padding, and it may be any bytes. For local columns, the window
 * also has its bounds as the texts "local_start" and "local_end".
 *
 * Rows mostly have their fields in one order. So each name is first compared with the name that
 * last followed the previous field, which avoids scanning and hashing the name. The time that a row
 * takes does not depend on the columns that it lacks.
 *
 * Pure. @thread owner only
 */
#pragma once

#include "pipeline/data/json/json_decimals.h"
#include "pipeline/format/json_key.h"
#include "pipeline/format/table/table_value.h"

struct table_slot {
    struct table_value value;
    uint64_t row;         /**< the number of the last row with a value for the column */
    uint8_t rank;         /**< decides between two values for one column */
    struct json_key next; /**< the name that followed, with its colon; and its column */
};

struct table_row {
    struct table_layout *layout; /**< borrowed */
    struct arena arena;          /**< for texts without their escapes, until the next row */
    uint64_t number;
    struct buffer padded;  /**< a copy of the row */
    struct json_key first; /**< like `next`, for the first field */
    uint32_t old_count;    /**< of the layout, before this row */
    uint32_t count;
    uint16_t filled[LIMIT_COLUMNS_MAX]; /**< the columns that the row has, even if as null */
    struct table_slot slots[LIMIT_COLUMNS_MAX];
};

struct table_row *table_row_create(struct table_layout *layout);
void table_row_destroy(struct table_row *r);

/**
 * Splits a row. New names become columns unless the layout is fixed, even if the row is rejected.
 * The values last until the next row. @return 0, or MILL_EREJECTED
 */
int table_row_split(struct table_row *r, struct slice text, struct error *why);

/** Whether a value of the row is a decimal, and not just a number. */
static inline bool table_row_is_decimal(const struct table_row *r, const struct table_value *v)
{
    const char *text = v->token.text.data;
    return text - r->padded.data >= JSON_DECIMAL_MARK_BYTES && json_is_marked(text);
}

/** @return NULL if the value is null or missing, or if the column is left out */
static inline struct table_value *table_row_value(struct table_row *r, uint32_t column)
{
    struct table_slot *s = &r->slots[column];
    return s->row == r->number && s->value.token.kind != KIND_NULL ? &s->value : NULL;
}
