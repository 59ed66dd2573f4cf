#include "pipeline/data/aggregate/percentile.h"

#include <float.h>
#include <math.h>

#include "pipeline/data/json/json_number.h"

#define HEAD_BYTES (2 * sizeof(double))

static double smallest_of(struct slice bytes)
{
    return bytes_get_double(bytes.data);
}

static double largest_of(struct slice bytes)
{
    return bytes_get_double(bytes.data + sizeof(double));
}

static struct slice bins_of(struct slice bytes)
{
    return slice_after(bytes, HEAD_BYTES);
}

static void add_number(struct buffer *into, double v)
{
    into->failed = bytes_add_u64(into, double_bits(v)) != 0 || into->failed;
}

void percentile_write(struct percentile *p, struct buffer *into)
{
    add_number(into, p->smallest);
    add_number(into, p->largest);
    bins_write(&p->bins, BINS_SUM, into);
}

void percentile_merge(struct slice a, struct slice b, struct buffer *into)
{
    add_number(into, fmin(smallest_of(a), smallest_of(b)));
    add_number(into, fmax(largest_of(a), largest_of(b)));
    bins_merge(bins_of(a), bins_of(b), BINS_SUM, into);
}

bool percentile_is_sound(struct slice bytes, double count)
{
    if (bytes.size <= HEAD_BYTES) {
        return false;
    }
    struct bins_totals t = bins_totals_of(bins_of(bytes));
    return t.is_sound && t.sum == count && smallest_of(bytes) <= largest_of(bytes) &&
           t.last_index == percentile_bucket_of(largest_of(bytes));
}

/* --- results --- */

static double start_of(uint32_t size)
{
    return double_of_bits((uint64_t)size << (52 - PERCENTILE_FRACTION_BITS));
}

/*
 * Returns the number with the fewest digits in [low, high); of several, the nearest to the middle.
 */
static double roundest(double low, double high)
{
    if (!(low >= 1e-18 && high < 1e21)) {
        return low;
    }
    double middle = (low + high) / 2;
    /* Start with a power of ten that is larger than both bounds: at most 10^22. */
    for (int exponent = (ilogb(high) + 1) * 3 / 10 + 1; exponent >= -EXACT_POWER_MAX; exponent--) {
        double power = exact_powers[exponent < 0 ? -exponent : exponent];
        double v =
            exponent < 0 ? ceil(middle * power - 0.5) / power : ceil(middle / power - 0.5) * power;
        if (v >= low && v < high) {
            return v;
        }
    }
    return low;
}

static double value_of(uint32_t bucket)
{
    uint32_t size = bucket < PERCENTILE_ZERO ? PERCENTILE_ZERO - bucket : bucket - PERCENTILE_ZERO;
    double v = roundest(start_of(size), start_of(size + 1));
    return bucket < PERCENTILE_ZERO ? -v : v;
}

void percentile_find(struct slice bytes, const double *percents, uint32_t n, double *values)
{
    double count = bins_totals_of(bins_of(bytes)).sum;
    struct bin_reader r = bins_read(bins_of(bytes));
    struct bin bin = {.index = PERCENTILE_ZERO};
    double smallest = smallest_of(bytes);
    double largest = largest_of(bytes);
    double seen = 0;
    for (uint32_t i = 0; i < n; i++) {
        /* As a double, 99.9 is slightly too large, which must not raise a whole rank. */
        double rank = ceil(count * percents[i] / 100 * (1 - 2 * DBL_EPSILON));
        if (rank <= 1 || rank >= count) {
            values[i] = rank <= 1 ? smallest : largest;
            continue;
        }
        while (seen < rank && bins_next(&r, &bin)) {
            seen += (double)bin.value;
        }
        values[i] = fmin(fmax(value_of(bin.index), smallest), largest);
    }
}
