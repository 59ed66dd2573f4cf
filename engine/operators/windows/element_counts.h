/*
 * distinct() where each batch gives a row: running(), and emit = "update". The store has the number
 * of the values of a large set, so a batch reads only the values that it brings.
 *
 *     an element without a name   the number of the values of its key and pane, u64
 *     a note                      of each shard: the latest such pane
 *
 * Without emit = "update", a batch adds values and does not count them. The note tells a script
 * that has lost the option to remove the numbers.
 *
 * @thread the host's worker
 */
#pragma once

#include "pipeline/stage/stage.h"
#include "pipeline/stage/types/state_map.h"

struct element_counts {
    const struct stage_task *task;
    int64_t stored_ms; /**< the pane in the stored note; below 0: there is no note */
    int64_t latest_ms; /**< the pane in the note after the epoch */
};

/** Read the note. @param updates  false: remove all numbers
 *  @return 0, MILL_ECORRUPT, MILL_EIO */
int element_counts_begin(struct element_counts *k, const struct stage_task *t, bool updates,
                         struct error *e);
/** Write the note. @param needed_from  panes before this time leave the store */
void element_counts_end(const struct element_counts *k, int64_t needed_from);

/** @param count  out: 0 if the store has none
 *  @return 0, MILL_ECORRUPT, MILL_EIO */
int element_counts_get(const struct element_counts *k, struct key_item set, uint64_t *count,
                       struct error *e);
/** Store the number of a set's values, unless the set is small. */
void element_counts_put(struct element_counts *k, struct key_item set, uint64_t count);
