/*
 * Sketches: aggregates that keep more than a number, but have a bounded size. Each is small while
 * it has few values. Its bytes depend only on the values, not on their order or on how parts were
 * merged; so workers, batches and restarts change no result.
 *
 * A histogram is bins by the number of a bound; the others have their own files.
 *
 * t-digest, KLL and Welford's method are not used, because their results depend on the order of
 * merging.
 */
#pragma once

#include "pipeline/data/aggregate/bins.h"
#include "pipeline/data/aggregate/deviation.h"
#include "pipeline/data/aggregate/exact_percentile.h"
#include "pipeline/data/aggregate/hyperloglog.h"
#include "pipeline/data/aggregate/percentile.h"

enum sketch_kind {
    SKETCH_PERCENTILE,
    SKETCH_APPROX_DISTINCT,
    SKETCH_STDDEV,
    SKETCH_HISTOGRAM,
    SKETCH_EXACT_PERCENTILE
};

/**
 * A sketch while values are added. All zero: empty. It allocates from the adding caller's arena.
 */
union sketch {
    struct percentile percentile;
    struct exact_percentile exact;
    struct hyperloglog hyperloglog;
    struct bins bins; /**< for SKETCH_STDDEV and SKETCH_HISTOGRAM */
};

/** Count a value under the first bound that it does not exceed, or after the last.
 * @param bounds  ascending */
void sketch_add_to_histogram(union sketch *s, const double *bounds, uint32_t n, double v,
                             struct arena *arena);
/** @param counts  out, n + 1: how many values are at most each bound, and how many there are */
void sketch_read_histogram(struct slice bytes, uint32_t n, double *counts);

/**
 * Append the bytes of a sketch that has values. The sketch is unusable afterwards. A full buffer
 * gets `failed` set.
 */
void sketch_write(enum sketch_kind kind, union sketch *s, struct buffer *into);

/** Whether bytes from the store may be merged and read. @param count  of its values */
bool sketch_is_sound(enum sketch_kind kind, struct slice bytes, double count);

/** Memory in which sketches are merged. All zero: empty. */
struct sketch_space {
    struct buffer halves[2];
};
void sketch_space_deinit(struct sketch_space *space);

/**
 * Merges one or more sketches.
 * @param list  overwritten
 * @return borrowed from `space` until its next use, or from the only sketch
 */
struct slice sketch_merge(enum sketch_kind kind, struct slice *list, uint32_t count,
                          struct sketch_space *space);
