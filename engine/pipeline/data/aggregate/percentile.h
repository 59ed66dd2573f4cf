/*
 * Percentiles with a relative error below 1/128: a DDSketch (Masson, Rim and Lee, 2019). It counts
 * the values in buckets whose width grows with the values. Here a bucket is the sign, the exponent
 * and the first 7 bits of the fraction of a double, so no logarithm is needed, and all machines
 * agree. Buckets are never collapsed, which would cost the accuracy of some percentiles: all
 * doubles together have only 2^19 buckets, and a range from 1 to a million has 2,551.
 *
 *     f64 smallest, f64 largest, bins    by bucket: how many values; data/aggregate/bins.h
 */
#pragma once

#include "pipeline/data/aggregate/bins.h"

#define PERCENTILE_FRACTION_BITS 7
#define PERCENTILE_ZERO          (1u << (11 + PERCENTILE_FRACTION_BITS)) /* the bucket of 0 */

/** All zero: empty. */
struct percentile {
    struct bins bins;
    double smallest, largest;
};

/** Buckets are in the order of their values. */
static inline uint32_t percentile_bucket_of(double v)
{
    uint64_t bits = double_bits(v);
    uint32_t size = (uint32_t)(bits >> (52 - PERCENTILE_FRACTION_BITS)) & (PERCENTILE_ZERO - 1);
    return v < 0 ? PERCENTILE_ZERO - size : PERCENTILE_ZERO + size;
}

/** @param v  not NaN */
static inline void percentile_add(struct percentile *p, double v, struct arena *arena)
{
    if (v < p->smallest || p->bins.count == 0) {
        p->smallest = v + 0.0; /* -0 becomes 0 */
    }
    if (v > p->largest || p->bins.count == 0) {
        p->largest = v + 0.0;
    }
    bins_add(&p->bins, percentile_bucket_of(v), 1, arena);
}

/* Like the corresponding functions in data/aggregate/sketch.h. */
void percentile_write(struct percentile *p, struct buffer *into);
void percentile_merge(struct slice a, struct slice b, struct buffer *into);
bool percentile_is_sound(struct slice bytes, double count);

/**
 * Finds the values at the ranks ceil(count * percent / 100). The first and the last rank are exact.
 * For other ranks the result is the number with the fewest digits in the bucket, so round values
 * come out as they went in.
 * @param percents  ascending
 */
void percentile_find(struct slice bytes, const double *percents, uint32_t n, double *values);
