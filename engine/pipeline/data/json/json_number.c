#include "pipeline/data/json/json_number.h"

#include <float.h>
#include <math.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "base/memory.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/long_integer.h"
#include "pipeline/data/number_text.h"

#define EXACT_INTEGER_MAX ((uint64_t)1 << 53)
#define EXACT_DIGITS_MAX  15
#define COPY_BYTES        64

/* Digits as they stand, the point taken out: digits * 10^exponent. */
struct decimal {
    uint64_t digits;
    int32_t exponent;
    bool is_negative;
    bool is_whole; /* neither point nor exponent */
    bool has_exponent;
    bool is_inexact; /* more digits than were counted */
};

static size_t count_digits(const char *at, const char *end)
{
    const char *start = at;
    while (at < end && *at >= '0' && *at <= '9') {
        at++;
    }
    return (size_t)(at - start);
}

/* @return the number of digits; the grammar needs at least one */
static size_t take_digits(struct decimal *d, const char *at, const char *end, bool is_fraction)
{
    size_t count = count_digits(at, end);
    for (size_t i = 0; i < count; i++) {
        unsigned digit = (unsigned)(at[i] - '0');
        if (d->digits > (UINT64_MAX - digit) / 10) {
            d->is_inexact = true;
            return count;
        }
        d->digits = d->digits * 10 + digit;
        d->exponent -= is_fraction;
    }
    return count;
}

static const char *take_exponent(struct decimal *d, const char *at, const char *end)
{
    at++;
    bool is_negative = at < end && *at == '-';
    at += at < end && (*at == '-' || *at == '+');
    size_t count = count_digits(at, end);
    int32_t exponent = 0;
    for (size_t i = 0; i < count; i++) {
        exponent = exponent < 100000 ? exponent * 10 + (at[i] - '0') : exponent;
    }
    d->exponent += is_negative ? -exponent : exponent;
    return count == 0 ? NULL : at + count;
}

/* @return the position after the number; NULL if the text does not begin with a number */
static const char *read_decimal(struct slice text, struct decimal *d)
{
    const char *at = text.data;
    const char *end = at + text.size;
    *d = (struct decimal){.is_whole = true};
    d->is_negative = at < end && *at == '-';
    at += d->is_negative;
    bool is_zero = at < end && *at == '0';
    size_t count = is_zero ? 1 : take_digits(d, at, end, false);
    if (count == 0) {
        return NULL;
    }
    at += count;
    if (at < end && *at == '.') {
        d->is_whole = false;
        count = take_digits(d, at + 1, end, true);
        if (count == 0) {
            return NULL;
        }
        at += 1 + count;
    }
    if (at < end && (*at == 'e' || *at == 'E')) {
        d->is_whole = false;
        d->has_exponent = true;
        at = take_exponent(d, at, end);
    }
    return at;
}

size_t json_number_size(struct slice text)
{
    struct decimal d;
    const char *end = read_decimal(text, &d);
    return end == NULL ? 0 : (size_t)(end - text.data);
}

/* strtod needs a NUL after the number. The program has no locale but "C". */
static struct mill_cell slow_number(struct slice token)
{
    char copy[COPY_BYTES];
    bool is_short = token.size < sizeof copy;
    char *text = is_short ? copy : memory_copy(token.data, token.size);
    if (is_short) {
        memcpy(copy, token.data, token.size);
        copy[token.size] = '\0';
    }
    double v = strtod(text, NULL);
    if (!is_short) {
        memory_free(text);
    }
    return v > DBL_MAX || v < -DBL_MAX ? cell_bad("a number that is too large") : cell_number(v);
}

static struct mill_cell whole_number(const struct decimal *d)
{
    uint64_t most_negative = (uint64_t)1 << 63;
    if (d->digits <= EXACT_INTEGER_MAX) {
        double v = (double)d->digits;
        return cell_number(d->is_negative ? -v : v);
    }
    if (!d->is_negative) {
        return d->digits < most_negative
                   ? (struct mill_cell){.kind = MILL_INT64, .i64 = (int64_t)d->digits}
                   : (struct mill_cell){.kind = MILL_UINT64, .u64 = d->digits};
    }
    return (struct mill_cell){.kind = MILL_INT64, .i64 = (int64_t)(0 - d->digits)};
}

const double exact_powers[EXACT_POWER_MAX + 1] = {1e0,  1e1,  1e2,  1e3,  1e4,  1e5,  1e6,  1e7,
                                                  1e8,  1e9,  1e10, 1e11, 1e12, 1e13, 1e14, 1e15,
                                                  1e16, 1e17, 1e18, 1e19, 1e20, 1e21, 1e22};

/* Both factors are exact, so one operation rounds once: to the nearest. */
static bool exact_number(const struct decimal *d, double *v)
{
    if (d->is_inexact || d->digits > EXACT_INTEGER_MAX || d->exponent < -EXACT_POWER_MAX ||
        d->exponent > EXACT_POWER_MAX) {
        return false;
    }
    double digits = (double)d->digits;
    digits =
        d->exponent < 0 ? digits / exact_powers[-d->exponent] : digits * exact_powers[d->exponent];
    *v = d->is_negative ? -digits : digits;
    return true;
}

/* The value of 8 digits. @return -1 if they are not all digits */
static int64_t eight_digits(const char *at)
{
    uint64_t word = 0;
    memcpy(&word, at, sizeof word);
    if ((((word + 0x4646464646464646u) | (word - 0x3030303030303030u)) & 0x8080808080808080u) !=
        0) {
        return -1;
    }
    return json_digits_value(at, 8);
}

static inline const char *add_digits(const char *at, const char *end, int64_t *number)
{
    for (unsigned digit = 0; at < end && (digit = (unsigned)(*at - '0')) <= 9; at++) {
        *number = *number * 10 + digit;
    }
    return at;
}

__attribute__((noinline)) static struct mill_cell any_number(struct slice token)
{
    struct decimal d;
    double v = 0;
    if (token.size == 0 || read_decimal(token, &d) != token.data + token.size) {
        return cell_bad("no JSON value");
    }
    bool fits = !d.is_inexact && (!d.is_negative || d.digits <= (uint64_t)1 << 63);
    if (d.is_whole && fits) {
        return whole_number(&d);
    }
    bool is_read = exact_number(&d, &v) || number_text_read(token.data, token.size, &v);
    struct mill_cell cell = is_read ? cell_number(v) : slow_number(token);
    if (cell.kind != MILL_NUMBER) {
        return cell;
    }
    if (d.has_exponent || token.size > EXACT_DIGITS_MAX + 1) {
        cell.known = MILL_MAY_NEED_TEXT | (long_integer_is(token) ? MILL_IS_LONG : 0);
    } else {
        cell.known = json_known_of_fraction(token, cell.num, -d.exponent);
    }
    return cell;
}

/* Most numbers are ids, times, prices and measures: no exponent, and too few digits to overflow. */
struct mill_cell json_number_cell(struct slice token)
{
    if (token.size == 0 || token.size > EXACT_DIGITS_MAX) {
        return any_number(token);
    }
    const char *end = token.data + token.size;
    bool is_negative = token.data[0] == '-';
    const char *first = token.data + is_negative;
    int64_t digits = end - first >= 8 ? eight_digits(first) : -1;
    const char *point = digits < 0 ? first : first + 8;
    digits = digits < 0 ? 0 : digits;
    point = add_digits(point, end, &digits);
    if (point == first || (*first == '0' && point > first + 1)) {
        return any_number(token);
    }
    if (point == end) {
        return cell_number(is_negative ? -(double)digits : (double)digits);
    }
    if (*point != '.' || point + 1 == end || add_digits(point + 1, end, &digits) != end) {
        return any_number(token);
    }
    int32_t places = (int32_t)(end - point - 1);
    double v = (double)digits / exact_powers[places];
    struct mill_cell cell = cell_number(is_negative ? -v : v);
    cell.known = json_known_of_fraction(token, v, places);
    return cell;
}
