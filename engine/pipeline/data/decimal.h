/*
 * Decimals: exact numbers of up to 38 digits, of which up to 38 follow the point. Their arithmetic
 * is in base/number_ffi.h.
 *
 * A decimal keeps its scale, as in SQL: 1.50 + 1 is 2.50, and 1.5 * 0.10 is 0.150. Zeros at the end
 * go only if the result would not fit with them.
 *
 * No library does this on all our systems: Debian 12 has no mpdecimal, and the compiler's
 * _Decimal128 has 34 digits, and only on amd64.
 *
 * Pure. @thread any
 */
#pragma once

#include "base/bytes.h"
#include "base/ffi.h"
#include "pipeline/data/wide.h"

#define DECIMAL_DIGITS_MAX 38
#define DECIMAL_TEXT_BYTES 48
/** The places to which mill_decimal_divide rounds, unless an operand has more. */
#define DECIMAL_QUOTIENT_PLACES 16

static inline int128 decimal_units(const struct mill_decimal *d)
{
    return (int128)((uint128)(uint64_t)d->high << 64 | d->low);
}

static inline struct mill_decimal decimal_make(int128 units, uint32_t scale)
{
    return (struct mill_decimal){
        .low = (uint64_t)units, .high = (int64_t)((uint128)units >> 64), .scale = scale};
}

/** 10^n, for n up to DECIMAL_DIGITS_MAX. */
int128 decimal_power(uint32_t n);

/** Make the decimal of units / 10^scale. @param units  changed  @return false: it does not fit */
bool decimal_of_wide(struct wide *units, uint32_t scale, struct mill_decimal *d);
/** Like decimal_of_wide, for the quotient by a whole number, as mill_decimal_divide rounds it. */
bool decimal_of_quotient(const struct wide *units, uint32_t scale, uint64_t divisor,
                         struct mill_decimal *d);
/** The same value without zeros at the end of its fraction. */
struct mill_decimal decimal_reduced(struct mill_decimal d);

/** Read a number of JSON. @return false: it is none, or it does not fit */
bool decimal_parse(struct slice text, struct mill_decimal *d);
/** Write all digits, without an exponent. @param into  DECIMAL_TEXT_BYTES  @return the text */
struct slice decimal_format(const struct mill_decimal *d, char *into);

/** A number's text without zeros at the end of its fraction; the text itself if it is no decimal.
 *  @param into  DECIMAL_TEXT_BYTES */
struct slice decimal_reduced_text(struct slice text, char *into);

/** A column's cell for a decimal. Beyond 64 bits, it is a NUMBER that must be read from its text.
 */
struct mill_cell decimal_cell(const struct mill_decimal *d);
/** The decimal of a cell of the kind DECIMAL. */
static inline struct mill_decimal decimal_of_cell(const struct mill_cell *cell)
{
    return decimal_make(cell->i64, cell->len);
}

/** Why a number that decimal_parse refuses is not a decimal. */
extern const char decimal_too_long[];
