/*
 * Finds out from their keys that the two sides of a join cannot match, and warns (data/doubts.h).
 *
 *     types     no key of one side has the types of a key of the other: "1" and 1, {1} and {1, 2}
 *     windows   both sides have the same keys, but always in windows that are equally far apart
 *
 * The first evidence that the sides can match closes the check. Nothing is stored, and no row
 * depends on it. stage/join_watch.h finds the keys.
 *
 * @thread any, between join_keys_lock and join_keys_unlock
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"

struct side_key {
    struct slice key; /**< encoded; borrowed */
    uint64_t window;  /**< a time that tells its window from others; 0: windows are not compared */
    bool is_right;
};

/** Each batch is read twice, since a key may come before the sample that it equals. */
enum join_pass { JOIN_COLLECT, JOIN_COMPARE };

/** A join, and its batch. */
struct join_batch {
    const void *plan; /**< with `stage`, tells it from other joins */
    uint32_t stage;
    const char *label;
    bool shifts_windows; /**< the script suggests that equal keys have different windows */
    uint64_t attempt;
    int64_t clock_ms;
};

struct join_keys;

/** @return NULL, and nothing is locked: the check is closed, or has seen this batch */
struct join_keys *join_keys_lock(const struct join_batch *batch);
/** Ends the batch, and warns if the evidence is strong. */
void join_keys_unlock(struct join_keys *j);

/** Whether this is the join's first batch in this process. */
bool join_keys_is_new(const struct join_keys *j);
/** How many keys of a shard a pass should add. 0 once the pass can show nothing more. */
uint64_t join_keys_wanted(const struct join_keys *j, enum join_pass pass);
void join_keys_add(struct join_keys *j, enum join_pass pass, const struct side_key *k);

/** No more keys come to the joins of a plan: warns on weaker evidence too, and frees them. */
void join_keys_end(const void *plan);
