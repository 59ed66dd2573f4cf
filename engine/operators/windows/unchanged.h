/*
 * A refresh (pipeline/stage/changes/ledger.h) wants each current result once. The stage first runs
 * as in any epoch, and notes the windows that it gives. The other results have not changed, so a
 * second pass makes them of what the store had before the epoch. That pass writes nothing.
 *
 *     windows that were given ────┐
 *     stored parts of all windows ┴─by end and key─► windows that were not given ─► segments
 *
 * @thread the host's worker
 */
#pragma once

#include "operators/windows/idle_keys.h"

/** Parts must have this input or a later one. */
#define UNCHANGED_FIRST_INPUT 1

struct unchanged {
    struct stage_chunk *c;
    bool has_elements; /**< the keys of parts have the key as an element, and an element after it */
    /** Keys begin with a pane's header that has the window's end; the key group is the shard's
     * first. Only if the chunk has `gives_all`. */
    struct mill_shuffle parts;
};

void unchanged_init(struct unchanged *u, struct stage_chunk *c, bool has_elements);
void unchanged_deinit(struct unchanged *u);

/* The functions below are for a chunk with `gives_all`. Ends are on the scale of window_scaled. */

/** Note that a window has given or withdrawn its result. @return 0, as shuffle_add_entry */
int unchanged_leave_out(struct unchanged *u, struct slice key, int64_t end_ms, struct error *e);
/** Add the only part of a window. @param origin  of its entry, for the stage's own use */
int unchanged_add(struct unchanged *u, struct slice key, int64_t end_ms, uint64_t origin,
                  const struct mill_cell *cell, struct error *e);
/** The key of a window whose part has no elements. */
struct slice unchanged_key_of(const struct shuffle_entry *entry);

/**
 * Run the windows that were not left out. The chunk is empty.
 * @param idle  has the times of the keys, and knows which are forgotten; or NULL
 * @param read  adds a window's group. @return as stage_ops.run
 */
int unchanged_give(struct unchanged *u, struct idle_keys *idle, stage_chunk_read_fn read,
                   void *context, struct error *e);
