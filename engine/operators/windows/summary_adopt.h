/*
 * A script may add aggregates to a summarize{}, and remove some. A stored value is converted to the
 * new schema: aggregates in both schemas keep their values, and new aggregates start empty.
 */
#pragma once

#include "pipeline/data/aggregate/summary.h"

/**
 * Converts a stored value to the script's schema.
 * @param bytes  in and out: stays as it is if the schemas are equal; else points into `into`
 * @return 0; MILL_ECORRUPT; MILL_ELIMIT: `into` is full
 */
int summary_adopt(const struct summary_schema *schema, struct slice *bytes, struct buffer *into);
