/*
 * Bundles: many readings of one key and block of input, as one entry of a shuffle. An entry for
 * each reading would cost several times what the rest of a job does.
 *
 *     worker: mill_bundle_add ─► shuffles ─┬─ bundles_divide ─► what must wait, singly ─► held.h
 *                                          └─ bundles_load ───► the due readings of a key, by time
 *
 *     bundle   count u32, width u32, `width` ids of series f64; then rows of a time and `width`
 *              readings, each f64, NaN for none; then room for more rows. In the machine's order
 *
 * Bundles are never stored. A record that is passed on, late, or from a union is in none.
 *
 * @thread the host's worker
 */
#pragma once

#include "operators/meters/meter_key.h"
#include "pipeline/stage/stage_chunk.h"

#pragma GCC visibility push(default)
/**
 * Adds a row to its key's bundle. operators/meters/readings.lua declares this function too.
 * @param recent  65,536 numbers of the caller, at first 0: where the latest bundles are
 * @param numbers  `width` ids, and then the row
 * @return as shuffle_add
 */
int mill_bundle_add(struct mill_shuffle *s, uint32_t *recent, const struct buffer *key,
                    const double *numbers, uint32_t width, uint32_t origin);
#pragma GCC visibility pop

struct bundle_row {
    uint64_t time_ms;
    uint32_t index;  /**< in the order of arrival */
    uint32_t bundle; /**< index in `positions` */
};

/** The due readings in the bundles of a shard. The caller sets the first three fields. */
struct bundles {
    const struct stage_task *task;
    const struct meter *meter;
    uint64_t until_ms; /**< readings before this time are due */

    bool is_open;
    struct merge merge;
    const struct shuffle_entry *next; /**< a bundle of the next key; NULL: there is none */

    /* Of the key that was loaded. */
    struct bundle_row *rows;
    uint32_t row_count;
    uint32_t row_capacity;
    double *values; /**< by index, and then by the meter's series; NaN for none */
    uint32_t value_capacity;
    struct input_position *positions; /**< of its bundles */
    uint32_t position_capacity;
};

/**
 * Copies all that is no due row of a bundle into `singles`, as records with their time, and finds
 * the first key. If a key has too many rows for memory, all are copied, and there is no key.
 * @return 0, MILL_ECORRUPT, MILL_ENOSPC, MILL_EIO
 */
int bundles_divide(struct bundles *b, struct mill_shuffle *singles, struct error *e);
/** Loads the due rows of the next key, which is `key`. @return 0, MILL_ECORRUPT, MILL_EIO */
int bundles_load(struct bundles *b, struct slice key, struct error *e);
void bundles_deinit(struct bundles *b);
