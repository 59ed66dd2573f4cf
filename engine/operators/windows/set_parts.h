/*
 * Sets of `distinct` in summarize{} over windows that give their row once, when they close. A small
 * set is in the pane's value, which each batch with records of the key writes again. A larger set
 * is moved out of the value as a *part*, and the next batches begin a new set. So a batch writes
 * its own elements, and does not read earlier elements.
 *
 * A part is an item of AREA_ELEMENT, whose name is its number, u32.
 *
 * Values are those of pipeline/data/aggregate/summary.h, with a set only. A part whose number ends
 * in 7 (in 77, ...) in base 8 absorbs the parts since the last such part. So an element is written
 * again a few times, and there are few parts however many batches a window has. A closing window
 * unites all parts and the pane's own value.
 */
#pragma once

#include <stdbool.h>

#include "pipeline/stage/stage_chunk.h"
#include "pipeline/stage/types/state_map.h"

/**
 * Take the set out of a pane's value if it is large.
 * @param g     the pane of a key; its `after` is the value, and stays as it is
 * @param kept  in: that value; out: what the store is to have
 * @return 0, MILL_ECORRUPT, MILL_EIO
 */
int set_parts_take(struct stage_chunk *c, const struct mill_group *g, struct mill_cell *kept,
                   struct error *e);

/**
 * Put the parts of a pane back into its stored value: a script with emit = "update" needs the whole
 * set, and a script without that option may have run before.
 * @param stored  in and out
 * @return 0, MILL_ECORRUPT, MILL_EIO
 */
int set_parts_return(struct stage_chunk *c, const struct mill_group *g, struct mill_cell *stored,
                     struct error *e);

/** Encode a summary as a cell, in the arena of the chunk. */
struct mill_cell set_parts_cell(const struct stage_chunk *c, struct summary *s);

/** Call `fn` for each part of a key's pane. @return as state_each */
int set_parts_each(const struct stage_chunk *c, struct slice key, int64_t pane_ms, state_item_fn fn,
                   void *context, struct error *e);
