/*
 * The history of something that may grow: four samples a day, for eight weeks. It tells whether a
 * state only grows, and how fast a disk fills. trend.c has the reason for each rule.
 *
 * Pure.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"

#define TREND_DAY_MS  (INT64_C(24) * 3600 * 1000)
#define TREND_STEP_MS (TREND_DAY_MS / 4)
#define TREND_SAMPLES (8 * 7 * 4 + 1)

/** A state has entries and their bytes; a disk has free inodes and free bytes. */
enum trend_figure { TREND_ITEMS, TREND_BYTES, TREND_FIGURES };

struct trend_sample {
    int64_t at_ms;
    double records; /**< that the job has read until then */
    double figures[TREND_FIGURES];
};

/** All zero at first, except for `id`. */
struct trend {
    uint64_t id;
    bool only_grows; /**< the last result of trend_judge */
    uint32_t count;
    struct trend_sample samples[TREND_SAMPLES]; /**< the oldest first */
};

/** The number of the step of six hours that a time is in. A trend has one sample for each. */
static inline int64_t trend_step_of(int64_t at_ms)
{
    return at_ms / TREND_STEP_MS;
}

/** Append a sample. It replaces those of the same step and of later ones. */
void trend_add(struct trend *t, const struct trend_sample *sample);

/**
 * Update `only_grows`, after a sample was added.
 * @param limit_ms  how long the state keeps an entry; 0: it has no limit
 */
void trend_judge(struct trend *t, int64_t limit_ms);

/** Return the mean change in a day, over the last six days or all samples; 0 without a day. */
double trend_per_day(const struct trend *t, enum trend_figure figure);
/** Return how much a figure keeps falling in a day. A single drop does not count. */
double trend_loss_per_day(const struct trend *t, enum trend_figure figure);

/** Append the stored form. A failure shows in `into->failed`. */
void trend_encode(const struct trend *t, struct buffer *into);
/** A failure shows in `in->failed`. */
void trend_decode(struct reader *in, struct trend *t);
