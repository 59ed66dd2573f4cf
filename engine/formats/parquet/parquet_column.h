/*
 * A column of a Parquet file, with the values that it has in the open row group.
 *
 * The values are in Parquet's PLAIN encoding, so that a page is a part of them: 8 bytes for a
 * number; 16 for a decimal, the highest first; 4 bytes of size and then the bytes for a text. Only
 * booleans differ: each has a byte.
 */
#pragma once

#include "base/bytes.h"

_Static_assert(__BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__, "numbers are copied as they are");

enum parquet_type {
    PARQUET_NULL, /**< the column has no values */
    PARQUET_BOOLEAN,
    PARQUET_INT64,
    PARQUET_UINT64,
    PARQUET_DOUBLE,
    PARQUET_TIME,   /**< microseconds since 1970, in UTC */
    PARQUET_LOCAL,  /**< the same on the clocks of some place */
    PARQUET_STRING, /**< UTF-8 */
    PARQUET_JSON,
    PARQUET_DECIMAL
};

#define PARQUET_DECIMAL_BYTES 16

struct parquet_column {
    struct slice name;
    enum parquet_type type;
    uint8_t precision, scale; /**< of decimals */
    uint32_t count;           /**< of values; nulls do not count */
    struct buffer values;
    /** A bit for each row that is null, up to the last value. Later bits are not stored. */
    struct buffer nulls;
    uint32_t rows; /**< up to the last value; all later rows are null */
};

static inline bool parquet_is_text(enum parquet_type type)
{
    return type == PARQUET_STRING || type == PARQUET_JSON;
}

/** Returns the size of the value at `at`, including its length prefix. */
static inline size_t parquet_value_size(enum parquet_type type, const char *at)
{
    if (!parquet_is_text(type)) {
        return type == PARQUET_BOOLEAN   ? 1
               : type == PARQUET_DECIMAL ? PARQUET_DECIMAL_BYTES
                                         : sizeof(uint64_t);
    }
    uint32_t size = 0;
    memcpy(&size, at, sizeof size);
    return sizeof size + size;
}

static inline bool parquet_has_value(const struct parquet_column *c, uint32_t row)
{
    return row < c->rows &&
           (row / 8 >= c->nulls.size || ((uint8_t)c->nulls.data[row / 8] >> row % 8 & 1) == 0);
}
