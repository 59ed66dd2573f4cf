#include "pipeline/data/decimal.h"

#include <float.h>
#include <math.h>

#include "base/check.h"
#include "pipeline/data/number_text.h"

#define E19          ((int128)10000000000000000000u)
#define EXPONENT_MAX 1000000000 /* larger ones count as this */

/* A double of more than 15 digits stands for a shorter number, if rounding leaves at most... */
#define MEANT_DIGITS 12 /* ...so many of its 15 digits, or... */
#define MEANT_PLACES 8  /* ...so many of 15 places, as after 1 - x */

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

bool decimal_is_faint(const struct mill_decimal *d)
{
    return d->scale == DECIMAL_DIGITS_MAX && decimal_units_fit(decimal_units(d), DBL_DIG - 1);
}

struct mill_decimal decimal_reduced_to(struct mill_decimal d, uint32_t scale_min)
{
    int128 units = decimal_units(&d);
    /* An exact quotient ends in many zeros. 10^n can divide only what ends in n bits of 0. */
    for (uint32_t zeros = 32; zeros > 0; zeros /= 2) {
        uint64_t low_bits = (uint64_t)units & ((UINT64_C(1) << zeros) - 1);
        if (d.scale >= scale_min + zeros && low_bits == 0 && units % decimal_power(zeros) == 0) {
            units /= decimal_power(zeros);
            d.scale -= zeros;
        }
    }
    return decimal_make(units, d.scale);
}

struct mill_decimal decimal_reduced(struct mill_decimal d)
{
    return decimal_reduced_to(d, 0);
}

struct mill_decimal decimal_rounded(struct mill_decimal d, uint32_t places)
{
    if (d.scale <= places) {
        return d;
    }
    uint128 unit = (uint128)decimal_power(d.scale - places);
    int128 size = (int128)((int128_abs(decimal_units(&d)) + unit / 2) / unit);
    return decimal_make(d.high < 0 ? -size : size, places);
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

/* Check the digits from `first` to `at`, and read what follows. @return false: it is no number */
static inline bool parse_end(const char *first, const char *point, const char *at, const char *end,
                             int64_t *exponent)
{
    return at > first && point != first && point != at - 1 &&
           (at == end || ((*at | 0x20) == 'e' && parse_exponent(at + 1, end, exponent)));
}

/* Make the decimal of units * 10^exponent, with `scale` places if they fit. */
static bool place_point(int128 units, int64_t exponent, int64_t scale, struct mill_decimal *d)
{
    scale = scale < 0 ? 0 : scale;
    scale = scale > DECIMAL_DIGITS_MAX ? DECIMAL_DIGITS_MAX : scale;
    for (; scale >= 0 && (units == 0 || scale + exponent >= 0); scale--) {
        int64_t zeros = units == 0 ? 0 : scale + exponent;
        if (zeros <= DECIMAL_DIGITS_MAX &&
            decimal_units_fit(units, (uint32_t)(DECIMAL_DIGITS_MAX - zeros))) {
            *d = decimal_make(units * decimal_power((uint32_t)zeros), (uint32_t)scale);
            return true;
        }
    }
    return false;
}

bool decimal_parse_exact(struct slice text, struct mill_decimal *d)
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
                   decimal_units_fit(units, (uint32_t)(DECIMAL_DIGITS_MAX - 1 - zeros))) {
            units = units * decimal_power((uint32_t)zeros + 1) + (*at - '0');
            zeros = 0;
        } else {
            return false;
        }
    }
    int64_t exponent = 0;
    if (!parse_end(first, point, at, end, &exponent)) {
        return false;
    }
    int64_t scale = (point == NULL ? 0 : at - point - 1) - exponent;
    return place_point(first > text.data ? -units : units, zeros - scale, scale, d);
}

/* Read a number that decimal_parse_exact has refused. Rounding needs only 39 of its digits, and
 * whether any later one is not 0. */
static bool parse_long(struct slice text, struct mill_decimal *d)
{
    const char *end = text.data + text.size;
    const char *first = text.data + (text.size > 0 && text.data[0] == '-');
    const char *point = NULL;
    const char *at = first;
    struct wide units = {0};
    struct wide digit;
    uint32_t length = 0;
    int64_t scale = 0;
    bool has_more = false;
    for (; at < end && (is_digit(*at) || (*at == '.' && point == NULL)); at++) {
        if (*at == '.') {
            point = at;
        } else if (length <= DECIMAL_DIGITS_MAX) {
            wide_append_zeros(&units, 1);
            wide_set(&digit, *at - '0');
            wide_add(&units, &digit);
            length += units.count > 0;
            scale += point != NULL;
        } else {
            has_more = has_more || *at != '0';
            scale -= point == NULL;
        }
    }
    int64_t exponent = 0;
    if (!parse_end(first, point, at, end, &exponent) || scale < exponent) {
        return false;
    }
    wide_append_zeros(&units, 1);
    wide_set(&digit, has_more);
    wide_add(&units, &digit);
    units.is_negative = first > text.data && units.count > 0;
    scale += 1 - exponent;
    int64_t scale_max = 3 * (int64_t)DECIMAL_DIGITS_MAX; /* there and beyond, the result is 0 */
    return decimal_of_wide(&units, (uint32_t)(scale < scale_max ? scale : scale_max), d);
}

bool decimal_parse(struct slice text, struct mill_decimal *d)
{
    return decimal_parse_exact(text, d) || parse_long(text, d);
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
    if (!isfinite(v) || !decimal_parse_exact((struct slice){text, number_text(v, text)}, d)) {
        return false;
    }
    int128 digits = decimal_units(d);
    while (digits % 10 == 0 && digits != 0) {
        digits /= 10;
    }
    return decimal_units_fit(digits, digits_max);
}

/* Replace the decimal of a double by the short number that it stands for, if there is one. */
static bool drop_noise(struct mill_decimal *d)
{
    uint32_t places = d->scale;
    for (uint32_t digits = DBL_DIG; places > 0 && !decimal_units_fit(decimal_units(d), digits);
         digits++) {
        places--;
    }
    struct mill_decimal meant = decimal_reduced(decimal_rounded(*d, places));
    if (!decimal_units_fit(decimal_units(&meant), MEANT_DIGITS)) {
        meant = decimal_reduced(decimal_rounded(*d, DBL_DIG));
        if (places < DBL_DIG || meant.scale > MEANT_PLACES || decimal_units(&meant) == 0) {
            return false;
        }
    }
    *d = meant;
    return true;
}

uint32_t mill_decimal_of_double(double v, struct mill_decimal *d)
{
    char bytes[NUMBER_TEXT_BYTES];
    if (fabs(v) <= 0x1p53 && v == floor(v)) {
        *d = decimal_make((int64_t)v, 0);
        return MILL_DECIMAL_FINE;
    }
    if (!isfinite(v) || !decimal_parse((struct slice){bytes, number_text(v, bytes)}, d)) {
        return MILL_DECIMAL_TOO_LARGE;
    }
    if (decimal_is_faint(d)) {
        return MILL_DECIMAL_FADED;
    }
    return drop_noise(d) ? MILL_DECIMAL_FINE : MILL_DECIMAL_DOUBTFUL;
}

double mill_decimal_rest(const struct mill_decimal *d)
{
    if (decimal_units_fit(decimal_units(d), DBL_DIG)) {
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
    if (!decimal_parse_exact(text, &d)) {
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
