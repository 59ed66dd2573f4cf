/*
 * Panes of tumbling and sliding windows in the store, whatever they keep: which ones a watermark
 * closes, and the windows that are still open.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "operators/windows/late_panes.h"
#include "pipeline/stage/shard.h"

/**
 * Panes that start before the returned time are in a window that closes in this epoch. Returns 0 if
 * no window closes.
 */
uint64_t panes_closing_until(const struct graph_stage *stage, const struct stage_task *t);

/**
 * Call `fn` for each entry of the closing panes, except panes that are only kept for late records.
 * @return as shard_each_due
 */
int panes_each_closing(const struct corrections *k, shard_due_fn fn, void *context,
                       struct error *e);
/** Windows with emit = "update" give nothing when they close. Tell the coordinator that the window
 * of an entry has closed, as a result does. */
void panes_note_closed(struct corrections *k, const struct stage_chunk *c, struct slice entry);
/** The windows that are in the store before the epoch, and have given a result. */
struct window_ends panes_given_ends(const struct corrections *k);
/** Call `fn` for each entry of the panes of these windows. @return as shard_each_due */
int panes_each_given(const struct corrections *k, shard_due_fn fn, void *context, struct error *e);
/**
 * With correct_for: remove the panes whose windows have all expired.
 * @return 0, MILL_ECORRUPT, MILL_EIO, as shard_check_changes
 */
int panes_expire(const struct corrections *k, struct error *e);
/**
 * Returns which kind of result a window gives when it has new records or closes.
 * @param was_stored  the store had a part of the window before the epoch
 */
enum window_result panes_result(const struct corrections *k, int64_t end_ms, bool was_stored);

/** As stage_ops.is_idle. */
bool panes_are_idle(const struct graph_stage *stage, const struct stage_task *t);
/** As stage_ops.open_windows. */
uint64_t panes_open_windows(const struct graph_stage *stage, const struct stage_task *t);
