/*
 * Sums that are exact, and the standard deviation from them: so no order of adding or merging
 * changes a bit, and values such as 1e9 + 0.1 lose nothing when the square of the mean is taken
 * away.
 *
 * Each double is a whole multiple of 2^-1074. The sum of the positive values, the sum of the
 * negative values and the sum of all squares are three long integers, whose digits of 32 bits are
 * bins (data/aggregate/bins.h). Values of similar size use about ten bins.
 */
#pragma once

#include "pipeline/data/aggregate/bins.h"

#define DEVIATION_SUM_DIGITS 72 /* 2098 bits of a double, and room for any count */

/** Fewer than 2^32 values may be added before the bins are written. @param v  finite */
void deviation_add(struct bins *sums, double v, struct arena *arena);

/** Like deviation_add, without the squares. The digits of the positive values' sum have the first
 * indexes, and those of the negative values' sum the next. */
void deviation_add_to_sum(struct bins *sums, double v, struct arena *arena);

bool deviation_is_sound(struct slice bytes);

/** Returns the standard deviation of a sample, with count - 1 in the divisor; 0 for one value. */
double deviation_of(struct slice bytes, double count);
