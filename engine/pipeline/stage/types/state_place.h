/*
 * Where a shard of an operator's state is, and where its changes go. Operators only pass it on, to
 * the four types of state:
 *
 *     state_values.h   a value with a deadline, for each key
 *     state_list.h     a list of any length, within such a value
 *     state_map.h      items that are sorted by time, key and name
 *     state_note.h     a few numbers for each shard
 *
 * Reads see the state as the last epoch has left it, without the changes of the running one. Of two
 * changes of one item, the later counts. A change cannot fail: if the disk is full, the stage's
 * task fails when it ends.
 *
 * @thread one at a time for each shard; a place that is only read: any
 */
#pragma once

#include <stdint.h>

struct delta;
struct store;
struct store_batch;

struct state_place {
    struct store *store;
    uint16_t operator_number;
    uint32_t shard;
    uint32_t stage;
    struct delta *delta;       /**< gets the changes of an epoch... */
    struct store_batch *batch; /**< ...or those of an edit. Both NULL: the state is only read */
};

/* These places live until the end of the block. */

/** A shard of the stage of a struct stage_task. */
#define STATE_IN(task, in_shard)                                                                   \
    (&(const struct state_place){(task)->store, (task)->operator_number, (in_shard),               \
                                 (task)->stage, (task)->delta, NULL})
/** The task's own shard. */
#define STATE_OF(task) STATE_IN(task, (task)->shard)
/** Another shard of a place, to be read. */
#define STATE_BESIDE(at, in_shard)                                                                 \
    (&(const struct state_place){(at)->store, (at)->operator_number, (in_shard), 0, NULL, NULL})
