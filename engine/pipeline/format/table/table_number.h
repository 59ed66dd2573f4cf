/*
 * The exact value of a number of JSON, to tell which types of columns keep all of its digits.
 *
 * Pure. @thread any
 */
#pragma once

#include <float.h>

#include "base/bytes.h"
#include "pipeline/data/json/json_number.h"

#define TABLE_SHORT_DIGITS UINT64_C(1000000000000000) /**< a double keeps any smaller digits */

/** Its value is digits * 10^exponent. */
struct table_number {
    uint64_t digits;
    int64_t exponent;
    bool is_negative;
    bool is_plain; /**< it has neither a point nor an exponent */
    bool is_cut;   /**< `digits` had no room for a digit that is not zero */
};

/** @return false: the text is not a number */
bool table_number_read(struct slice text, struct table_number *n);

/** @return false: it has a fraction, or more than 64 bits without its sign */
bool table_number_whole(const struct table_number *n, uint64_t *magnitude);

/** Whether a double is sure to keep the number's digits and exponent. */
static inline bool table_number_is_short(const struct table_number *n)
{
    return n->digits < TABLE_SHORT_DIGITS && n->exponent > -290 && n->exponent < 290;
}

/** Whether a double, written with as many digits as the number has, has other digits. */
bool table_number_differs(const struct table_number *n, double v);

/**
 * Computes the double that is nearest to digits / 10^places. @param digits  below 2^63
 * @return false if one division does not give a certain result
 */
static inline bool table_number_divide(uint64_t digits, uint32_t places, double *v)
{
    if (digits < TABLE_SHORT_DIGITS) { /* both are exact, so it is rounded once */
        *v = (double)(int64_t)digits / exact_powers[places];
        return true;
    }
#if LDBL_MANT_DIG == 64
    /* Rounding twice is wrong only if the first result lies halfway between two doubles. */
    long double wide = (long double)(int64_t)digits / (long double)exact_powers[places];
    uint64_t mantissa = 0;
    memcpy(&mantissa, &wide, sizeof mantissa);
    *v = (double)wide;
    return (mantissa & 0x7ff) != 0x400;
#else
    return false;
#endif
}
