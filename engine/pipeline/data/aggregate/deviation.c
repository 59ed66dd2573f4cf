#include "pipeline/data/aggregate/deviation.h"

#include <math.h>

#define DIGITS DEVIATION_SUM_DIGITS

/* The indexes at which the sums begin. */
enum { POSITIVE = 0, NEGATIVE = DIGITS, SQUARES = 2 * DIGITS, END = 4 * DIGITS };

__extension__ typedef unsigned __int128 wide;

/* Add v * 2^shift to the sum that begins at an index. */
static void add_shifted(struct bins *sums, uint32_t first, wide v, uint32_t shift,
                        struct arena *arena)
{
    uint32_t index = first + shift / 32;
    uint32_t digit = (uint32_t)v << shift % 32;
    v >>= 32 - shift % 32;
    for (; digit != 0 || v != 0; index++, digit = (uint32_t)v, v >>= 32) {
        if (digit != 0) {
            bins_add(sums, index, digit, arena);
        }
    }
}

/* The size of a finite number is its fraction * 2^(shift - 1074). */
static uint64_t fraction_of(double v, uint32_t *shift)
{
    uint64_t bits = double_bits(v);
    uint32_t exponent = (uint32_t)(bits >> 52) & 0x7ff;
    *shift = exponent > 0 ? exponent - 1 : 0;
    return (bits & (((uint64_t)1 << 52) - 1)) | (uint64_t)(exponent > 0) << 52;
}

void deviation_add_to_sum(struct bins *sums, double v, struct arena *arena)
{
    uint32_t shift = 0;
    uint64_t fraction = fraction_of(v, &shift);
    add_shifted(sums, v < 0 ? NEGATIVE : POSITIVE, fraction, shift, arena);
}

void deviation_add(struct bins *sums, double v, struct arena *arena)
{
    uint32_t shift = 0;
    uint64_t fraction = fraction_of(v, &shift);
    deviation_add_to_sum(sums, v, arena);
    add_shifted(sums, SQUARES, (wide)fraction * fraction, 2 * shift, arena);
}

bool deviation_is_sound(struct slice bytes)
{
    struct bins_totals t = bins_totals_of(bytes);
    return t.is_sound && t.last_index < END && t.largest <= UINT32_MAX;
}

/* --- the result --- */

/* a -= b. @return whether b was larger */
static bool subtract(uint32_t *a, const uint32_t *b, uint32_t count)
{
    uint64_t borrow = 0;
    for (uint32_t i = 0; i < count; i++) {
        uint64_t digit = (uint64_t)a[i] - b[i] - borrow;
        a[i] = (uint32_t)digit;
        borrow = digit >> 63;
    }
    return borrow != 0;
}

/*
 * Computes the absolute value of the sum of all values. @return one of the two arrays, overwritten
 */
static const uint32_t *total_of(uint32_t *positive, uint32_t *negative)
{
    uint32_t top = DIGITS - 1;
    while (top > 0 && positive[top] == negative[top]) {
        top--;
    }
    uint32_t *larger = positive[top] >= negative[top] ? positive : negative;
    subtract(larger, larger == positive ? negative : positive, DIGITS);
    return larger;
}

/* @param into  2 * DIGITS, all zero */
static void square(const uint32_t *a, uint32_t *into)
{
    uint32_t first = 0;
    uint32_t end = DIGITS;
    while (first < end && a[first] == 0) {
        first++;
    }
    while (first < end && a[end - 1] == 0) {
        end--;
    }
    for (uint32_t i = first; i < end; i++) {
        uint64_t carry = 0;
        for (uint32_t k = first; k < end; k++) {
            carry += (uint64_t)a[i] * a[k] + into[i + k];
            into[i + k] = (uint32_t)carry;
            carry >>= 32;
        }
        into[i + end] = (uint32_t)carry;
    }
}

static void multiply(uint32_t *a, uint32_t count, uint64_t factor)
{
    wide carry = 0;
    for (uint32_t i = 0; i < count; i++) {
        carry += (wide)a[i] * factor;
        a[i] = (uint32_t)carry;
        carry >>= 32;
    }
}

/* The variance is (n * the sum of squares - the square of the sum) / (n * (n - 1)). */
double deviation_of(struct slice bytes, double count)
{
    uint32_t digits[END] = {0};
    uint32_t squared_sum[2 * DIGITS] = {0};
    uint32_t *spread = digits + SQUARES;
    struct bin_reader r = bins_read(bytes);
    struct bin bin;
    while (bins_next(&r, &bin) && bin.index < END) {
        digits[bin.index] = (uint32_t)bin.value;
    }
    square(total_of(digits + POSITIVE, digits + NEGATIVE), squared_sum);
    multiply(spread, 2 * DIGITS, (uint64_t)count);
    if (count < 2 || subtract(spread, squared_sum, 2 * DIGITS)) {
        return 0;
    }
    int low = 2 * DIGITS - 3; /* the first of the three highest digits */
    while (low > 0 && spread[low + 2] == 0) {
        low--;
    }
    wide top = (wide)spread[low + 2] << 64 | (wide)spread[low + 1] << 32 | spread[low];
    return ldexp(sqrt((double)top / (count * (count - 1))), 16 * low - 1074);
}
