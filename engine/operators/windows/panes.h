/*
 * Panes of tumbling and sliding windows in the store, whatever they keep: which ones a watermark
 * closes, and the windows that are still open.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "operators/windows/late_panes.h"
#include "pipeline/stage/types/state_map.h"

/**
 * Call `fn` for each item of the closing panes, except panes that are only kept for late records.
 * @return as state_each
 */
int panes_each_closing(const struct corrections *k, state_item_fn fn, void *context,
                       struct error *e);
/**
 * Take an item of a closing pane out of the store, unless it is kept. Windows with emit = "update"
 * give nothing when they close, so this tells the coordinator of them, as a result does.
 * @param needed_from_ms  panes from here on are in open windows too
 */
void panes_close(struct corrections *k, const struct stage_chunk *c, const struct key_item *item,
                 int64_t needed_from_ms);
/** The windows that are in the store before the epoch, and have given a result. */
struct window_ends panes_given_ends(const struct corrections *k);
/** Call `fn` for each item of the panes of these windows. @return as state_each */
int panes_each_given(const struct corrections *k, state_item_fn fn, void *context, struct error *e);
/**
 * With correct_for: remove the panes whose windows have all expired.
 * @return 0, MILL_ECORRUPT, MILL_EIO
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
