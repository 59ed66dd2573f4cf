/*
 * Computes the sliding windows of one key from its panes, where C combines: each pane is combined
 * about three times, however many windows it is in.
 *
 *     parts     p0 p1 p2 p3 p4 p5 p6 ...        by time; the window that is asked for is [a, c)
 *               .. a ──────b ─────c
 *     suffix       ◄───────                     suffix[i]: parts i to b - 1 combined
 *     back                 ──────►              parts b to c - 1 combined
 *
 * A window is suffix[a] and back. When a reaches b, the suffixes of [a, c) are computed again. So
 * no inverse is needed, and min and max work like sum.
 *
 * Adding each part to each of its windows is slower. Only windows that a script's function folds do
 * that.
 *
 * Pure. Owner: whoever runs a stage's shard.
 */
#pragma once

#include <stdint.h>

#include "base/ffi.h"
#include "base/memory.h"
#include "pipeline/flow/graph.h"
#include "pipeline/flow/window.h"

struct pane_queue {
    const struct window_shape *shape;
    enum graph_combine combine; /**< combine_has_numbers */
    int64_t *panes;             /**< their starts, ascending */
    struct mill_cell *parts;
    struct mill_cell *suffix;
    uint32_t count;
    uint32_t capacity;
    uint32_t a;
    uint32_t b;
    uint32_t c;
    struct mill_cell back; /**< valid if b < c */
    struct arena arena;    /**< the bytes of all cells, until the queue is cleared */
};

void pane_queue_init(struct pane_queue *q, const struct window_shape *shape,
                     enum graph_combine combine);
void pane_queue_deinit(struct pane_queue *q);
/** Empties the queue for the next key. */
void pane_queue_clear(struct pane_queue *q);
/** @param pane_ms later than the previous pane */
void pane_queue_add(struct pane_queue *q, int64_t pane_ms, const struct mill_cell *part);

/**
 * Computes the next window that has panes. All of its panes must have been added.
 * @param start_ms  in: the first wanted start, a multiple of the slide, not below the previous
 *         window's start; out: the window's start
 * @param last_ms   the last wanted start
 * @return false if there is no further window
 */
bool pane_queue_next(struct pane_queue *q, int64_t *start_ms, int64_t last_ms,
                     struct mill_cell *value);
