/*
 * A value of a JSON row as the value of a column. The schema and the writer both use these
 * functions, so the writer can write all that the schema has taken.
 *
 * Those that return a text return NULL, or what is wrong with the value: "is not a number".
 *
 * Pure. @thread any
 */
#pragma once

#include "base/memory.h"
#include "format/table/table_layout.h"

/** What a value is, as far as the type of its column depends on it. */
enum table_kind {
    KIND_STRING = 1,
    KIND_BOOLEAN = 2,
    KIND_NESTED = 4,
    KIND_INTEGER = 8,    /**< from 0 to 2^63 - 1 */
    KIND_NEGATIVE = 16,  /**< an integer from -2^63 on */
    KIND_UNSIGNED = 32,  /**< from 2^63 to 2^64 - 1 */
    KIND_HUGE = 64,      /**< an integer beyond these */
    KIND_FRACTION = 128, /**< it has a point or an exponent */
    KIND_NUMBERS = KIND_INTEGER | KIND_NEGATIVE | KIND_UNSIGNED | KIND_HUGE | KIND_FRACTION
};

/** What the user may have to be told about a value. */
enum table_note {
    TABLE_NOTE_DIGITS = 1,      /**< a double does not keep all of its digits */
    TABLE_NOTE_NANOSECONDS = 2, /**< they were dropped */
    TABLE_NOTE_UNIT = 4,        /**< it was guessed, and is not the usual one */
    TABLE_NOTE_TWICE = 8        /**< the row has another value for the column */
};

struct table_value {
    struct slice token; /**< its JSON; not empty */
    bool has_escape;    /**< it is a string with a backslash */
    uint8_t kind;       /**< one of table_kind */
    uint8_t notes;      /**< bits of table_note */
    /* What table_value_convert gives. */
    bool is_text;      /**< `text` is not the spelling of a number, a boolean or JSON */
    struct slice text; /**< of any type but TABLE_TIME */
    union {            /**< of any type but TABLE_STRING and TABLE_JSON */
        uint64_t bits;
        int64_t us;
        double number;
    };
};

/** Check its spelling, which sources do not do for what no script reads. Sets `kind` and `notes`.
 */
const char *table_value_check(struct table_value *v, struct arena *arena);

/** @param v  checked, now or earlier */
const char *table_value_convert(struct table_value *v, const struct table_column *c,
                                struct arena *arena);
