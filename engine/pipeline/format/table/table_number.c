#include "pipeline/format/table/table_number.h"

#include <inttypes.h>
#include <math.h>
#include <stdio.h>

#define EXPONENT_MAX 1000000000 /* more than a row has digits */

static inline bool is_digit(const char *at, const char *end)
{
    return at < end && *at >= '0' && *at <= '9';
}

/* @return after the digits */
static inline const char *take_digits(struct table_number *n, const char *at, const char *end)
{
    uint64_t digits = n->digits;
    for (; is_digit(at, end); at++) {
        unsigned digit = (unsigned)(*at - '0');
        if (digits < UINT64_MAX / 10 || (!n->is_cut && digits <= (UINT64_MAX - digit) / 10)) {
            digits = digits * 10 + digit;
        } else {
            n->is_cut |= digit != 0;
            n->exponent++;
        }
    }
    n->digits = digits;
    return at;
}

static bool take_exponent(struct table_number *n, const char *at, const char *end)
{
    bool is_negative = at < end && *at == '-';
    const char *first = at + (is_negative || (at < end && *at == '+'));
    int64_t exponent = 0;
    for (at = first; is_digit(at, end); at++) {
        exponent = exponent < EXPONENT_MAX ? exponent * 10 + (*at - '0') : exponent;
    }
    n->exponent += is_negative ? -exponent : exponent;
    return at > first && at == end;
}

bool table_number_read(struct slice text, struct table_number *n)
{
    const char *end = text.data + text.size;
    *n = (struct table_number){.is_negative = text.size > 0 && text.data[0] == '-'};
    const char *at = text.data + n->is_negative;
    if (!is_digit(at, end)) {
        return false;
    }
    at = *at == '0' ? at + 1 : take_digits(n, at, end);
    n->is_plain = at == end;
    if (at < end && *at == '.' && is_digit(at + 1, end)) {
        const char *fraction = at + 1;
        at = take_digits(n, fraction, end);
        n->exponent -= at - fraction;
    }
    return at == end || ((*at | 0x20) == 'e' && take_exponent(n, at + 1, end));
}

bool table_number_whole(const struct table_number *n, uint64_t *magnitude)
{
    uint64_t digits = n->digits;
    int64_t exponent = digits == 0 ? 0 : n->exponent;
    for (; exponent < 0 && digits % 10 == 0; exponent++) {
        digits /= 10;
    }
    for (; exponent > 0 && digits <= UINT64_MAX / 10; exponent--) {
        digits *= 10;
    }
    *magnitude = digits;
    return exponent == 0 && !n->is_cut;
}

static bool is_printed_as(double v, uint64_t digits)
{
    char wanted[32];
    char text[40];
    int count = snprintf(wanted, sizeof wanted, "%" PRIu64, digits);
    snprintf(text, sizeof text, "%#.*e", count - 1, v);
    text[1] = text[0]; /* over the point */
    return memcmp(text + 1, wanted, (size_t)count) == 0;
}

/* A long double has three more digits than a double, which mostly avoids printing the number. */
static bool surely_rounds_to(double v, uint64_t digits, int64_t exponent)
{
    if (exponent > 0 || exponent < -EXACT_POWER_MAX || digits >= UINT64_C(100000000000000000)) {
        return false;
    }
    long double scaled = (long double)v * (long double)exact_powers[-exponent];
    /* The product is rounded by at most 2^-8. */
    return fabsl(scaled - (long double)(int64_t)digits) < 0.496L;
}

bool table_number_differs(const struct table_number *n, double v)
{
    uint64_t digits = n->digits;
    int64_t exponent = n->exponent;
    v = fabs(v);
    if (n->is_cut || v == 0) {
        return digits != 0;
    }
    if (n->is_plain && exponent == 0) {
        return v >= 0x1p64 || (uint64_t)v != digits;
    }
    for (; digits % 10 == 0; digits /= 10) {
        exponent++;
    }
    return !surely_rounds_to(v, digits, exponent) && !is_printed_as(v, digits);
}
