/*
 * The exact value of a number of JSON, to tell which types of columns keep all of its digits.
 *
 * Pure. @thread any
 */
#pragma once

#include "base/bytes.h"

/** Its value is digits * 10^exponent. */
struct table_number {
    uint64_t digits;
    int64_t exponent;
    bool is_negative;
    bool is_plain; /**< it has neither a point nor an exponent */
    bool is_cut;   /**< `digits` had no room for one that is not zero */
};

/** @return false: the text is not a number */
bool table_number_read(struct slice text, struct table_number *n);

/** @return false: it has a fraction, or more than 64 bits without its sign */
bool table_number_whole(const struct table_number *n, uint64_t *magnitude);

/** Whether every double has room for its digits and its exponent. */
static inline bool table_number_is_short(const struct table_number *n)
{
    return n->digits < UINT64_C(1000000000000000) && n->exponent > -290 && n->exponent < 290;
}

/** Whether a double, written with as many digits as the number has, has other digits. */
bool table_number_differs(const struct table_number *n, double v);
