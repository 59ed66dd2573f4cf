#include "pipeline/data/decimal.h"

#include <float.h>
#include <math.h>

#include "base/check.h"
#include "pipeline/data/number_text.h"

#define E19          ((int128)10000000000000000000u)
#define EXPONENT_MAX 1000 /* larger ones count as this */

const char decimal_too_long[] = "too long for a decimal, which has 38 digits";

int128 decimal_power(uint32_t n)
{
    static const uint64_t powers[] = {1u,
                                      10u,
                                      100u,
                                      1000u,
                                      10000u,
                                      100000u,
                                      1000000u,
                                      10000000u,
                                      100000000u,
                                      1000000000u,
                                      10000000000u,
                                      100000000000u,
                                      1000000000000u,
                                      10000000000000u,
                                      100000000000000u,
                                      1000000000000000u,
                                      10000000000000000u,
                                      100000000000000000u,
                                      1000000000000000000u,
                                      10000000000000000000u};
    check(n <= DECIMAL_DIGITS_MAX);
    return n < 20 ? powers[n] : powers[n - 19] * E19;
}

static bool fits(int128 units, uint32_t digits)
{
    return int128_abs(units) < (uint128)decimal_power(digits);
}

/* Drop a zero at the end. @return false: the last digit is another one */
static bool drop_zero(struct wide *units)
{
    struct wide shorter = *units;
    if (wide_divide_small(&shorter, 10) != 0) {
        return false;
    }
    *units = shorter;
    return true;
}

static bool take_wide(const struct wide *units, uint32_t scale, struct mill_decimal *d)
{
    int128 v = 0;
    if (scale > DECIMAL_DIGITS_MAX || !wide_get(units, &v) || !fits(v, DECIMAL_DIGITS_MAX)) {
        return false;
    }
    *d = decimal_make(v, scale);
    return true;
}

bool decimal_of_wide(struct wide *units, uint32_t scale, struct mill_decimal *d)
{
    for (; !take_wide(units, scale, d); scale--) {
        if (scale == 0 || !drop_zero(units)) {
            return false;
        }
    }
    return true;
}

static struct mill_decimal reduced_to(struct mill_decimal d, uint32_t scale_min)
{
    int128 units = decimal_units(&d);
    for (; d.scale > scale_min && units % 10 == 0; d.scale--) {
        units /= 10;
    }
    return decimal_make(units, d.scale);
}

struct mill_decimal decimal_reduced(struct mill_decimal d)
{
    return reduced_to(d, 0);
}

/* --- texts --- */

static bool is_digit(char c)
{
    return c >= '0' && c <= '9';
}

/* @param at  after the `e`  @return false: the text is no exponent */
static bool parse_exponent(const char *at, const char *end, int64_t *exponent)
{
    bool is_negative = at < end && *at == '-';
    at += at < end && (*at == '-' || *at == '+');
    const char *first = at;
    for (*exponent = 0; at < end && is_digit(*at); at++) {
        *exponent = *exponent < EXPONENT_MAX ? *exponent * 10 + (*at - '0') : *exponent;
    }
    *exponent = is_negative ? -*exponent : *exponent;
    return at == end && at > first;
}

/* Make the decimal of units * 10^exponent, with `scale` places if they fit. */
static bool place_point(int128 units, int64_t exponent, int64_t scale, struct mill_decimal *d)
{
    scale = scale < 0 ? 0 : scale;
    scale = scale > DECIMAL_DIGITS_MAX ? DECIMAL_DIGITS_MAX : scale;
    for (; scale >= 0 && (units == 0 || scale + exponent >= 0); scale--) {
        int64_t zeros = units == 0 ? 0 : scale + exponent;
        if (zeros <= DECIMAL_DIGITS_MAX && fits(units, (uint32_t)(DECIMAL_DIGITS_MAX - zeros))) {
            *d = decimal_make(units * decimal_power((uint32_t)zeros), (uint32_t)scale);
            return true;
        }
    }
    return false;
}

bool decimal_parse(struct slice text, struct mill_decimal *d)
{
    const char *end = text.data + text.size;
    const char *first = text.data + (text.size > 0 && text.data[0] == '-');
    const char *point = NULL;
    const char *at = first;
    int128 units = 0;
    int64_t zeros = 0; /* that follow `units`. They count only when another digit follows them */
    for (; at < end && (is_digit(*at) || (*at == '.' && point == NULL)); at++) {
        if (*at == '.') {
            point = at;
        } else if (*at == '0') {
            zeros += units != 0;
        } else if (zeros < DECIMAL_DIGITS_MAX &&
                   fits(units, (uint32_t)(DECIMAL_DIGITS_MAX - 1 - zeros))) {
            units = units * decimal_power((uint32_t)zeros + 1) + (*at - '0');
            zeros = 0;
        } else {
            return false;
        }
    }
    int64_t exponent = 0;
    if (at == first || point == first || point == at - 1 ||
        (at < end && ((*at | 0x20) != 'e' || !parse_exponent(at + 1, end, &exponent)))) {
        return false;
    }
    int64_t scale = (point == NULL ? 0 : at - point - 1) - exponent;
    return place_point(first > text.data ? -units : units, zeros - scale, scale, d);
}

struct slice decimal_format(const struct mill_decimal *d, char *into)
{
    char *end = into + DECIMAL_TEXT_BYTES;
    char *at = end;
    uint128 size = int128_abs(decimal_units(d));
    uint64_t high = size < E19 ? 0 : (uint64_t)(size / E19);
    uint64_t part = (uint64_t)(size - high * (uint128)E19);
    for (uint32_t i = 0; part != 0 || high != 0 || i <= d->scale; i++) {
        if (i == 19) {
            part = high;
            high = 0;
        }
        if (i == d->scale && i > 0) {
            *--at = '.';
        }
        *--at = (char)('0' + part % 10);
        part /= 10;
    }
    if (d->high < 0) {
        *--at = '-';
    }
    return (struct slice){at, (size_t)(end - at)};
}

/* --- other numbers --- */

double mill_decimal_number(const struct mill_decimal *d)
{
    int128 units = decimal_units(d);
    if (int128_abs(units) <= (uint128)1 << 53 && d->scale < 20) { /* both are exact as doubles */
        return (double)(int64_t)units / (double)(uint64_t)decimal_power(d->scale);
    }
    char bytes[DECIMAL_TEXT_BYTES];
    struct slice text = decimal_format(d, bytes);
    double v = 0;
    bool is_read = number_text_read(text.data, text.size, &v);
    check(is_read);
    return v;
}

/* Most numbers have few places. Trying these is quicker than writing the text. */
static bool of_short_number(double v, struct mill_decimal *d)
{
    double power = 1;
    for (uint32_t scale = 0; scale <= 6 && fabs(v) * power < 1e15; scale++) {
        int64_t units = (int64_t)(v * power + (v < 0 ? -0.5 : 0.5));
        if ((double)units / power == v) {
            *d = decimal_make(units, scale);
            return true;
        }
        power *= 10;
    }
    return false;
}

bool mill_decimal_of(const struct mill_cell *number, uint32_t digits_max, struct mill_decimal *d)
{
    if (number->kind != MILL_NUMBER) {
        *d = decimal_make(number->kind == MILL_INT64 ? (int128)number->i64 : number->u64, 0);
        return true;
    }
    double v = number->num;
    if (of_short_number(v, d)) {
        return true;
    }
    char text[NUMBER_TEXT_BYTES];
    if (!isfinite(v) || !decimal_parse((struct slice){text, number_text(v, text)}, d)) {
        return false;
    }
    int128 digits = decimal_units(d);
    while (digits % 10 == 0 && digits != 0) {
        digits /= 10;
    }
    return fits(digits, digits_max);
}

double mill_decimal_rest(const struct mill_decimal *d)
{
    if (fits(decimal_units(d), DBL_DIG)) {
        return 0;
    }
    struct mill_cell near = {.kind = MILL_NUMBER, .num = mill_decimal_number(d)};
    struct mill_decimal rest = *d;
    struct mill_decimal base = decimal_make(0, 0);
    if (fabs(near.num) > 0x1p53) {
        base = decimal_make((int128)near.num, 0);
    } else if (!mill_decimal_of(&near, DBL_DECIMAL_DIG, &base)) {
        return 0;
    }
    return mill_decimal_add(&rest, &base, true) ? mill_decimal_number(&rest) : 0;
}

struct slice decimal_reduced_text(struct slice text, char *into)
{
    struct mill_decimal d;
    if (!decimal_parse(text, &d)) {
        return text;
    }
    d = decimal_reduced(d);
    return decimal_format(&d, into);
}

struct mill_cell decimal_cell(const struct mill_decimal *d)
{
    int128 units = decimal_units(d);
    if (units == (int64_t)units) {
        return (struct mill_cell){.kind = MILL_DECIMAL, .len = d->scale, .i64 = (int64_t)units};
    }
    return (struct mill_cell){.kind = MILL_NUMBER,
                              .known = MILL_MAY_NEED_TEXT | MILL_IS_DECIMAL,
                              .len = 1,
                              .num = mill_decimal_number(d)};
}

/* --- arithmetic --- */

static uint32_t larger_scale(const struct mill_decimal *a, const struct mill_decimal *b)
{
    return a->scale > b->scale ? a->scale : b->scale;
}

/* The units at a larger scale. @return false if the sum of two such might need more than 128 bits
 */
static bool units_at(const struct mill_decimal *d, uint32_t scale, int128 *units)
{
    uint32_t zeros = scale - d->scale;
    *units = decimal_units(d);
    if (zeros >= DECIMAL_DIGITS_MAX || !fits(*units, DECIMAL_DIGITS_MAX - 1 - zeros)) {
        return false;
    }
    *units *= decimal_power(zeros);
    return true;
}

static void wide_at(const struct mill_decimal *d, uint32_t scale, struct wide *units)
{
    wide_set(units, decimal_units(d));
    wide_append_zeros(units, scale - d->scale);
}

bool mill_decimal_add(struct mill_decimal *a, const struct mill_decimal *b, bool subtracts)
{
    struct mill_decimal more = subtracts ? decimal_make(-decimal_units(b), b->scale) : *b;
    uint32_t scale = larger_scale(a, b);
    int128 x = 0;
    int128 y = 0;
    if (units_at(a, scale, &x) && units_at(&more, scale, &y)) {
        *a = decimal_make(x + y, scale);
        return true;
    }
    struct wide sum;
    struct wide other;
    wide_at(a, scale, &sum);
    wide_at(&more, scale, &other);
    wide_add(&sum, &other);
    return decimal_of_wide(&sum, scale, a);
}

int mill_decimal_compare(const struct mill_decimal *a, const struct mill_decimal *b)
{
    uint32_t scale = larger_scale(a, b);
    int128 x = 0;
    int128 y = 0;
    if (units_at(a, scale, &x) && units_at(b, scale, &y)) {
        return (x > y) - (x < y);
    }
    if ((a->high < 0) != (b->high < 0)) {
        return a->high < 0 ? -1 : 1;
    }
    struct wide left;
    struct wide right;
    wide_at(a, scale, &left);
    wide_at(b, scale, &right);
    return a->high < 0 ? wide_compare(&right, &left) : wide_compare(&left, &right);
}

bool mill_decimal_multiply(struct mill_decimal *a, const struct mill_decimal *b)
{
    int128 x = decimal_units(a);
    int128 y = decimal_units(b);
    uint32_t scale = a->scale + b->scale;
    if (fits(x, 19) && fits(y, 19) && scale <= DECIMAL_DIGITS_MAX) {
        *a = decimal_make(x * y, scale);
        return true;
    }
    struct wide product;
    struct wide factor;
    wide_set(&product, x);
    wide_set(&factor, y);
    wide_multiply(&product, &factor);
    return decimal_of_wide(&product, scale, a);
}

/* Whether a quotient that is not exact goes away from zero.
 * @param to_half  how its fraction compares with a half */
static bool rounds_away(enum mill_rounding rounding, int to_half, bool is_negative, bool is_odd)
{
    switch (rounding) {
    case MILL_HALF_UP:
        return to_half >= 0;
    case MILL_HALF_EVEN:
        return to_half > 0 || (to_half == 0 && is_odd);
    case MILL_HALF_DOWN:
        return to_half > 0;
    case MILL_UP:
        return true;
    case MILL_CEILING:
        return !is_negative;
    case MILL_FLOOR:
        return is_negative;
    case MILL_DOWN:
        break;
    }
    return false;
}

/* Replace `units` by units * 10^exponent / divisor, rounded to a whole number. */
static void divide(struct wide *units, int128 divisor, int32_t exponent,
                   enum mill_rounding rounding)
{
    struct wide by;
    struct wide rest;
    wide_set(&by, divisor);
    wide_append_zeros(exponent < 0 ? &by : units, (uint32_t)(exponent < 0 ? -exponent : exponent));
    bool is_negative = units->is_negative != by.is_negative;
    wide_divide(units, &by, &rest);
    wide_shift_left(&rest, 1);
    bool is_odd = units->count > 0 && (units->digits[0] & 1) != 0;
    if (rest.count > 0 && rounds_away(rounding, wide_compare(&rest, &by), is_negative, is_odd)) {
        wide_set(&rest, is_negative ? -1 : 1);
        wide_add(units, &rest);
    }
}

bool mill_decimal_divide_to(struct mill_decimal *a, const struct mill_decimal *b, int32_t places,
                            uint32_t rounding)
{
    struct wide units;
    wide_set(&units, decimal_units(a));
    divide(&units, decimal_units(b), places + (int32_t)b->scale - (int32_t)a->scale,
           (enum mill_rounding)rounding);
    wide_append_zeros(&units, places < 0 ? (uint32_t)-places : 0);
    return decimal_of_wide(&units, places < 0 ? 0 : (uint32_t)places, a);
}

/* Divide to as many of the usual places as fit, and keep no more zeros than the dividend has. */
static bool find_quotient(const struct wide *units, uint32_t scale, const struct mill_decimal *by,
                          struct mill_decimal *d)
{
    uint32_t places = scale > by->scale ? scale : by->scale;
    places = places > DECIMAL_QUOTIENT_PLACES ? places : DECIMAL_QUOTIENT_PLACES;
    for (places++; places-- > 0;) {
        struct wide quotient = *units;
        divide(&quotient, decimal_units(by), (int32_t)(places + by->scale) - (int32_t)scale,
               MILL_HALF_EVEN);
        if (take_wide(&quotient, places, d)) {
            *d = reduced_to(*d, scale > by->scale ? scale - by->scale : 0);
            return true;
        }
    }
    return false;
}

bool mill_decimal_divide(struct mill_decimal *a, const struct mill_decimal *b)
{
    struct wide units;
    wide_set(&units, decimal_units(a));
    return find_quotient(&units, a->scale, b, a);
}

bool decimal_of_quotient(const struct wide *units, uint32_t scale, uint64_t divisor,
                         struct mill_decimal *d)
{
    struct mill_decimal by = decimal_make(divisor, 0);
    return find_quotient(units, scale, &by, d);
}

/* As Lua's %, the result has the sign of the divisor. */
bool mill_decimal_remainder(struct mill_decimal *a, const struct mill_decimal *b)
{
    uint32_t scale = larger_scale(a, b);
    struct wide units;
    struct wide by;
    struct wide rest;
    wide_at(a, scale, &units);
    wide_at(b, scale, &by);
    wide_divide(&units, &by, &rest);
    rest.is_negative = a->high < 0 && rest.count > 0;
    if (rest.count > 0 && rest.is_negative != by.is_negative) {
        wide_add(&rest, &by);
    }
    return decimal_of_wide(&rest, scale, a);
}
