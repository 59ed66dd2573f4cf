/*
 * Makes one text for Prometheus of the texts of several jobs. Each family appears once, with the
 * HELP of the first job that has it, and each sample gets the label `job`. Pure.
 */
#pragma once

#include "base/buffer.h"
#include "base/bytes.h"

struct metrics_merge {
    struct metrics_family *families;
    uint32_t count;
};

/**
 * Add the text of one job. A label `job` of the script's own is renamed to `script_job`.
 * @param text  has a HELP and a TYPE line before the samples of each family, as metrics.h writes it
 */
void metrics_merge_add(struct metrics_merge *m, struct slice job, struct slice text);
/** Append the whole text, and free the merge. */
void metrics_merge_end(struct metrics_merge *m, struct buffer *into);
