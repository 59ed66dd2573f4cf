/*
 * Sorts the items of a session's rows (pipeline/flow/change.h), and applies them to an empty group
 * of aggregates (parts.h). Few items are sorted in memory, and many on disk.
 *
 * Functions fail as stage_ops.run. @thread the host's worker
 */
#pragma once

#include "operators/changes/parts.h"
#include "pipeline/flow/merge.h"

struct session_items {
    struct change_reader reader;
    struct row_change change;
    struct row *few; /**< a name is one byte, and the suffix */
    uint32_t count;
    uint32_t capacity;
    uint32_t at;
    struct arena arena;
    struct mill_shuffle many; /**< by these names */
    struct merge *merge;      /**< while `many` is read */
    struct buffer suffix;
    struct buffer kept;
};

void session_items_init(struct session_items *s, const char *spill_folder, size_t bytes_max);
void session_items_deinit(struct session_items *s);
/** Add the items of a row. Their bytes are copied. */
int session_items_add(struct session_items *s, struct slice id, struct slice items,
                      struct error *e);
/** Make `parts` the aggregates of all items that were added, and forget the items. */
int session_items_apply(struct session_items *s, struct parts *parts, struct slice key,
                        struct error *e);
