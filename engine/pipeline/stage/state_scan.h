/*
 * The states of a shard in key order: those in the store, or those that a new operator starts with.
 */
#pragma once

#include <stdbool.h>

#include "base/error.h"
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
/**
 * Compares the entry's key with the scan's current key.
 * @param has_state, has_entry 0 if that side has ended; they must not both be 0
 * @return below 0 if the entry's key comes before the current one, 0 if they are equal
 */
int state_scan_order(const struct state_scan *s, int has_state, const struct shuffle_entry *entry,
                     int has_entry);

/** Returns the state that a new operator starts with for a key, or NULL. */
const struct stage_initial *state_initial_find(const struct stage_task *task, struct slice key);
