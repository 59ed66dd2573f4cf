/*
 * Parts of windows: a key's value in a pane or session.
 *
 * The store has it as one msgpack value. If C combines values (count, sum, ...), this is a number,
 * followed by the count of its values. If Lua functions combine them, the value's version comes
 * first (pipeline/state/value_version.h); the cell's `known` is the version if it is not the
 * script's.
 *
 * A value that the script's functions make may outgrow 16 MiB. Then it is lost, and its window
 * gives no result, because later records would give an incomplete result. Its cell is MILL_BAD, and
 * the store has a byte that is not valid msgpack. A lost part from the store has a nonzero length,
 * which means that its dead letter was written already.
 */
#pragma once

#include <stdbool.h>

#include "base/buffer.h"
#include "base/error.h"
#include "pipeline/stage/stage_chunk.h"

/** Append a part. @return false if the cell has no value, or the buffer is full */
bool window_part_put(const struct stage_chunk *c, const struct mill_cell *cell,
                     struct buffer *into);

/** Report a value that cannot be stored. @return MILL_ELIMIT */
int window_part_too_large(const struct stage_chunk *c, struct error *e);
/** Add a part to a shuffle of the stage's own. @return as shuffle_put */
static inline int window_part_add(const struct stage_chunk *c, struct mill_shuffle *to,
                                  const struct shuffle_entry *entry, struct error *e)
{
    int rc = shuffle_put(to, entry, e);
    return rc == MILL_ELIMIT ? window_part_too_large(c, e) : rc;
}

/** Read a part into a cell that borrows the bytes. @return 0, MILL_ECORRUPT */
int window_part_get(const struct stage_chunk *c, struct slice bytes, struct mill_cell *cell,
                    struct error *e);

/**
 * Merge the cells of each group of the chunk into its `after`: in C, or by the script's functions.
 * A group without GROUP_CHANGED has failed then, and is a dead letter.
 * @return as stage_ops.run
 */
int window_part_merge(struct stage_chunk *c, struct error *e);
/** Turn the parts of a window into its result, as far as C does that. @return 0, MILL_ECORRUPT */
int window_part_finish(struct stage_chunk *c, struct mill_group *g, struct error *e);
