/*
 * Exact percentiles of few numbers. The numbers are kept as a msgpack array, ascending. More than
 * EXACT_PERCENTILE_COUNT_MAX are kept as nil, however they were divided into parts.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/memory.h"

/** With more numbers there is no result, and a dead letter says so (api/stages/summary.lua). */
#define EXACT_PERCENTILE_COUNT_MAX 100000

/** All zero: empty. */
struct exact_percentile {
    double *numbers;
    uint32_t count; /**< stops at EXACT_PERCENTILE_COUNT_MAX + 1 */
    uint32_t capacity;
};

/** @param v  finite */
void exact_percentile_add(struct exact_percentile *p, double v, struct arena *arena);

/* Like the corresponding functions in data/aggregate/sketch.h. */
void exact_percentile_write(struct exact_percentile *p, struct buffer *into);
void exact_percentile_merge(struct slice a, struct slice b, struct buffer *into);
bool exact_percentile_is_sound(struct slice bytes, double count);

/**
 * Finds percentiles as SQL's percentile_cont does: on the line between the two numbers around the
 * place (count - 1) * percent / 100, counted from 0.
 * @param values    out; NaN if the array is empty
 * @param percents  ascending
 * @return false: there are too many numbers
 */
bool exact_percentile_find(struct slice bytes, const double *percents, uint32_t n, double *values);
