/*
 * The n largest records of a batch by a score, as one worker saw them: a bounded heap. At the end
 * of the epoch top_merge takes the n largest of all workers.
 *
 * Order: larger scores first; equal scores by key, then by position.
 *
 * Owner: one worker until the epoch has ended. @thread owner only
 */
#pragma once

#include <stdint.h>

#include "base/ffi.h"
#include "pipeline/flow/position.h"
#include "pipeline/flow/settings.h"

struct top_entry {
    double score;
    double rest;    /**< of a score that is a 64-bit integer: data/numbers.h */
    uint64_t order; /**< this and the position are as in a shuffle's entry */
    struct input_position position;
    uint64_t ordinal; /**< among the records that were put */
    char *bytes;      /**< key, the value as msgpack, and `by`; owned */
    uint32_t key_size;
    uint32_t size;    /**< of the key and the value */
    uint32_t by_size; /**< of the encoded key of a score that is not a number: data/order.h */
};

struct mill_top {
    struct top_entry *entries; /**< a heap with the smallest on top */
    uint32_t count;
    uint32_t capacity;
    uint32_t max;   /**< n */
    uint64_t order; /**< of the next record, like the position */
    struct input_position position;
    uint64_t ordinal; /**< records put since the epoch began */
};

/** Returns how many records the top list of a stage keeps; 0 if the stage has no such list. */
uint32_t top_count_of(const struct settings *stage);

void top_init(struct mill_top *t, uint32_t max);
void top_deinit(struct mill_top *t);
void top_clear(struct mill_top *t);

/** Moves the n largest records of all heaps into tops[0], largest first, and empties the other
 * heaps. */
void top_merge(struct mill_top *const *tops, uint32_t top_count);
