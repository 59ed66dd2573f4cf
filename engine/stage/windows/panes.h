/*
 * Panes of tumbling and sliding windows in the store, whatever they keep: which ones a watermark
 * closes, and the windows that are still open.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "stage/stage.h"

/** Panes with a start before this one are in a window that closes in this epoch. 0: none does. */
uint64_t panes_closing_until(const struct graph_stage *stage, const struct stage_task *t);

/** As stage_ops.is_idle. */
bool panes_are_idle(const struct graph_stage *stage, const struct stage_task *t);
/** As stage_ops.open_windows. */
uint64_t panes_open_windows(const struct graph_stage *stage, const struct stage_task *t);
