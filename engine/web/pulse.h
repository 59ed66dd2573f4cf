/*
 * What a job has done since its process began, across reloads: sums for /metrics, and a sample for
 * each of the last seconds, so that a page that opens late has a past to draw.
 *
 * Pure. Owner: the coordinator.
 */
#pragma once

#include "epoch/drive.h"

#define PULSE_SAMPLES 300
#define PULSE_BUCKETS 12

/** Upper bounds of the histogram of processing delays, in seconds. */
extern const double pulse_bounds[PULSE_BUCKETS];

/** NaN stands for a figure that the job does not have. */
enum pulse_figure {
    PULSE_TIME_MS,
    PULSE_RECORDS_PER_S,
    PULSE_ERRORS_PER_S,
    PULSE_LATE_PER_S,
    PULSE_PROCESSING_MS,
    PULSE_SCHEDULING_MS,
    PULSE_WATERMARK_MS,
    PULSE_LAG_BYTES,
    PULSE_LAG_MESSAGES,
    PULSE_FIGURES
};

struct pulse_sums {
    uint64_t batches, records, bytes, rows, errors, late;
    int64_t until_us; /**< the end of the last batch */
};

struct pulse {
    struct pulse_sums sums;
    struct pulse_sums sampled; /**< the sums at the last sample */
    int64_t processing_us;
    uint64_t buckets[PULSE_BUCKETS]; /**< batches up to each bound */

    double now[PULSE_FIGURES]; /**< the caller sets time, watermark and lag before a sample */
    double samples[PULSE_SAMPLES][PULSE_FIGURES];
    uint64_t sample_count; /**< the ring has the newest */
};

void pulse_init(struct pulse *p, int64_t now_us);
void pulse_add(struct pulse *p, const struct epoch_report *report, int64_t now_us);
/** Between two batches the rates stay as they were, unless the job is held. */
void pulse_sample(struct pulse *p, bool is_held);
/** Append a msgpack map with a list for each figure, oldest first. */
void pulse_pack(const struct pulse *p, struct buffer *into);
