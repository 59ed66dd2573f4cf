/*
 * Arithmetic on large whole numbers that neither wraps nor rounds: mill_whole_apply of
 * base/number_ffi.h. @thread any
 */
#include <math.h>

#include "base/check.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/long_integer.h"
#include "pipeline/data/wide.h"

#define FRACTION_BITS 52 /* a double with more bits before its point has none after it */
#define QUOTIENT_BITS 56 /* enough to round to a double */

static _Thread_local char last_long[LONG_INTEGER_BYTES_MAX + 16];

static void read_digits(struct slice text, struct wide *w)
{
    bool is_negative = text.data[0] == '-';
    struct wide digit;
    wide_set(w, 0);
    for (size_t i = is_negative; i < text.size; i++) {
        wide_append_zeros(w, 1);
        wide_set(&digit, text.data[i] - '0');
        wide_add(w, &digit);
    }
    w->is_negative = is_negative;
}

/* Beyond 1e22, a double is not the power of ten that a script has written. */
static bool read_double(double v, struct wide *w)
{
    if (fabs(v) <= 1e22) {
        wide_set(w, fabs(v) < 0x1p63 ? (int64_t)v : (int128)v);
        return v == floor(v);
    }
    int exponent = 0;
    if (fabs(frexp(v, &exponent)) != 0.5) {
        return false;
    }
    wide_set(w, v < 0 ? -1 : 1);
    wide_shift_left(w, (uint32_t)exponent - 1);
    return true;
}

static bool read_operand(const struct mill_cell *cell, struct wide *w)
{
    if (cell->kind == MILL_NUMBER) {
        return read_double(cell->num, w);
    }
    if (cell->kind == MILL_STRING) {
        read_digits((struct slice){cell->ptr, cell->len}, w);
    } else {
        wide_set(w, cell->kind == MILL_INT64 ? (int128)cell->i64 : cell->u64);
    }
    return true;
}

/* @param w  changed */
static bool write_long(struct wide *w, struct mill_cell *result)
{
    char digits[LONG_INTEGER_BYTES_MAX];
    size_t at = sizeof digits;
    size_t signs = w->is_negative;
    while (w->count > 0 && at > signs) {
        digits[--at] = (char)('0' + wide_divide_small(w, 10));
    }
    if (w->count > 0) {
        return false;
    }
    if (signs > 0) {
        digits[--at] = '-';
    }
    struct slice text = {digits + at, sizeof digits - at};
    struct buffer b = {.data = last_long, .capacity = sizeof last_long, .max = sizeof last_long};
    mill_pack_sum(&b, long_integer_number(text), text.data, text.size);
    check(!b.failed);
    *result = cell_bytes(MILL_PACKED, buffer_slice(&b));
    return true;
}

/* @param w  changed */
static bool write_whole(struct wide *w, struct mill_cell *result)
{
    int128 v = 0;
    if (!wide_get(w, &v) || v < INT64_MIN || v > UINT64_MAX) {
        return write_long(w, result);
    }
    *result = int128_abs(v) <= (uint128)1 << 53
                  ? cell_number((double)(int64_t)v)
                  : (struct mill_cell){.kind = v > INT64_MAX ? MILL_UINT64 : MILL_INT64,
                                       .u64 = (uint64_t)v};
    return true;
}

/* Round down, as Lua's % does. */
static void divide_down(struct wide *w, const struct wide *divisor, struct wide *remainder)
{
    bool was_negative = w->is_negative;
    wide_divide(w, divisor, remainder);
    remainder->is_negative = was_negative && remainder->count > 0;
    if (remainder->count > 0 && was_negative != divisor->is_negative) {
        struct wide minus_one;
        wide_set(&minus_one, -1);
        wide_add(w, &minus_one);
        wide_add(remainder, divisor);
    }
}

/* The nearest double of a quotient up to 2^52. @param w  changed */
static double near_quotient(struct wide *w, const struct wide *divisor)
{
    uint32_t shift = QUOTIENT_BITS + wide_bits(divisor) - wide_bits(w);
    struct wide remainder;
    int128 top = 0;
    wide_shift_left(w, shift);
    wide_divide(w, divisor, &remainder);
    (void)wide_get(w, &top);
    double size = (double)((uint64_t)int128_abs(top) | (remainder.count > 0));
    return ldexp(top < 0 ? -size : size, -(int)shift);
}

/* A quotient is never rounded up to a whole number, so that math.floor of it is right. */
static bool write_quotient(struct wide *w, const struct wide *divisor, struct mill_cell *result)
{
    struct wide whole = *w;
    struct wide remainder;
    divide_down(&whole, divisor, &remainder);
    if (remainder.count == 0 || wide_bits(&whole) > FRACTION_BITS) {
        return write_whole(&whole, result);
    }
    int128 units = 0;
    (void)wide_get(&whole, &units);
    double below = (double)(int64_t)units;
    double v = near_quotient(w, divisor);
    *result = cell_number(v == below || v == below + 1 ? nextafter(v, below + 0.5) : v);
    return true;
}

bool mill_whole_apply(int sign, struct mill_cell *a, const struct mill_cell *b)
{
    struct wide left;
    struct wide right;
    struct wide remainder;
    if (!read_operand(a, &left) || !read_operand(b, &right) ||
        ((sign == '/' || sign == '%') && right.count == 0)) {
        return false;
    }
    switch (sign) {
    case '/':
        return write_quotient(&left, &right, a);
    case '%':
        divide_down(&left, &right, &remainder);
        return write_whole(&remainder, a);
    case '*':
        wide_multiply(&left, &right);
        return write_whole(&left, a);
    default:
        right.is_negative = right.is_negative != (sign == '-') && right.count > 0;
        wide_add(&left, &right);
        return write_whole(&left, a);
    }
}
