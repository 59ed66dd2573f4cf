/*
 * How summarize{} was stored before format 4 (state/keys.h): a msgpack map.
 *
 *     {"bids.count": 3, "high.max": 15, "mean.avg": sum, "mean.avg.2": count,
 *      "bidders.distinct": {encoded value: true, ...},
 *      "last.last": [value, time, epoch, block, place]}
 *
 * An entry whose value was packed is [its bytes, time, epoch, block, place, 0, 0, true]. A map
 * without any members was written as an empty array.
 */
#pragma once

#include "data/aggregate/summary.h"

/** Append such a value in the present form. @return 0, MILL_ECORRUPT, MILL_ELIMIT: `into` is full
 */
int summary_old_read(const struct summary_form *form, struct slice old, struct buffer *into);
