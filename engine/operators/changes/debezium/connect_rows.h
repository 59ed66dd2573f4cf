/*
 * Converts a row of Debezium from the encodings of Kafka Connect to the values that job:postgres
 * gives. debezium/schemas.lua has found the columns' types in the event's schema, and declares what
 * is below too.
 *
 * Pure. @thread any
 */
#pragma once

#include "base/bytes.h"
#include "base/ffi.h"

enum mill_connect_form {
    MILL_CONNECT_PLAIN,
    MILL_CONNECT_TIME,    /**< of connect_times.h */
    MILL_CONNECT_DECIMAL, /**< base64 of its units, an object with its scale too, or a number */
    MILL_CONNECT_DECIMAL_TEXT, /**< a string with its digits, or a number */
    MILL_CONNECT_BYTES,        /**< base64 */
    MILL_CONNECT_BITS,         /**< base64, with the last bit first */
    MILL_CONNECT_BOOLEAN,      /**< a number */
    MILL_CONNECT_JSON,         /**< a string */
    MILL_CONNECT_POINT,
    MILL_CONNECT_PADDED,   /**< a string that may end with blanks */
    MILL_CONNECT_UNSIGNED, /**< of 64 bits, written as a signed integer */
};

/** The type of a column, or of all elements of a column that is a list. */
struct mill_connect_column {
    const char *name;
    uint32_t name_size;
    uint16_t form; /**< enum mill_connect_form */
    uint16_t time; /**< enum connect_time */
    /** Of a time, its units in a day; of a decimal, its scale; of bits, their count, or 0. */
    int64_t measure;
};

#pragma GCC visibility push(default)
/**
 * Append a converted row. Nulls, placeholders, and values that do not fit their type are copied.
 * @param row      a JSON object
 * @param scratch  its maximum is at least the row's size
 * @return the index of a column whose value does not fit; else -1
 */
int32_t mill_connect_row(struct buffer *into, const struct mill_slice *row,
                         const struct mill_connect_column *columns, uint32_t count,
                         struct buffer *scratch);
#pragma GCC visibility pop
