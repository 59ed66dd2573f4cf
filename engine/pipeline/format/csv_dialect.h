/*
 * How a row is split into fields, as a script's options say, and one such field. The room
 * formats/csv splits rows. Plain data.
 */
#pragma once

#include "base/bytes.h"

/** One to four bytes, with the first byte in the lowest bits: ',' is itself. 0: no separator. */
typedef uint32_t csv_separator;

/** @param text  of at most four bytes, none of them 0 */
static inline csv_separator csv_separator_of(struct slice text)
{
    csv_separator separator = 0;
    for (size_t i = text.size; i-- > 0;) {
        separator = separator << 8 | (uint8_t)text.data[i];
    }
    return separator;
}

struct csv_dialect {
    csv_separator separator;
    /** Makes a following separator, quote, line end or escape an ordinary byte. Anywhere else, the
     * escape itself is an ordinary byte. 0: no escape. */
    char escape;
    /** An unquoted field with this text has no value. Data NULL: there is no such text. */
    struct slice null;
    bool is_padded; /**< blanks around fields and around quotes do not count */
    bool has_runs;  /**< with a blank as separator: a run of blanks and tabs is one separator, and
                       does not count at the ends of a row */
};

struct csv_field {
    struct slice text; /**< borrowed, without its quotes; data NULL: no value */
    bool is_quoted;    /**< valid if has_marks */
    bool has_marks;    /**< it has double quotes or escapes, to be resolved */
    char escape;       /**< the dialect's, like `separator`; valid if it has escapes */
    csv_separator separator;
};
