/*
 * Notices that an output makes very many small files, and says how to make fewer: once in the log,
 * and as a notice (flow/figures.h) until a day has passed with fewer. All zero at first.
 *
 * @thread the one that publishes
 */
#pragma once

#include "pipeline/output/output.h"

#define SMALL_PARTS_MAX 5000 /* in a day */

struct small_parts {
    int64_t day_ms; /**< the batch time at which counting began */
    uint64_t count;
    uint64_t bytes;
    bool was_said;
};

/** Rows were published, in one file or one for each partition. Their average size counts.
 *  @param is_bounded  the folder is known to keep fewer than SMALL_PARTS_MAX files */
void small_parts_note(struct small_parts *s, struct output *o, int64_t time_ms, uint64_t files,
                      uint64_t bytes, bool is_bounded);
