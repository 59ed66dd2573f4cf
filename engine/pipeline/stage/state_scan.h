/*
 * The states of a shard in key order: those in the store, or those that a new operator starts with.
 */
#pragma once

#include <stdbool.h>

#include "base/error.h"
#include "pipeline/flow/merge.h"
#include "pipeline/flow/shuffle.h"
#include "pipeline/stage/stage.h"
#include "pipeline/stage/types/state_map.h"

struct state_scan {
    struct state_cursor stored; /**< closed when the operator is new */
    const struct stage_task *task;
    uint32_t at;        /**< in task->initial */
    uint16_t key_group; /**< of the current key */
    struct slice key;   /**< encoded; borrowed until the next call */
    struct slice value; /**< msgpack */
    bool is_initial;    /**< not in the store yet */
};

void state_scan_open(struct state_scan *s, const struct stage_task *task);
void state_scan_close(struct state_scan *s);
/** @return 1, 0 at the end, MILL_ECORRUPT, MILL_EIO */
int state_scan_next(struct state_scan *s, struct error *e);
/** The keys that have a state or records, in key order. The caller sets `merge`, opens `scan`. */
struct state_merge {
    struct state_scan scan; /**< is at the key's state, if it has one */
    struct merge *merge;
    const struct shuffle_entry *entry; /**< the key's first record, if it has any */
    int entries_left; /**< the caller reads a key's records, and sets this as merge_next returns */
    int states_left;
    struct slice key; /**< borrowed until its records are read */
    bool has_state;
    bool has_records;
};

/** @return as state_scan_next, or an error in entries_left */
int state_merge_next(struct state_merge *k, struct error *e);

/** Returns the state that a new operator starts with for a key, or NULL. */
const struct stage_initial *state_initial_find(const struct stage_task *task, struct slice key);
