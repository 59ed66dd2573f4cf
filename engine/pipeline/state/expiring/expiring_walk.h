/*
 * Reads and edits the expiring entries of a shard (expiring.h) without their index. A walk reads
 * all directories. It may run beside the job: it follows a key that moves to another slice. A
 * key may also move to STATE, so read that afterwards.
 *
 * The functions return 0, MILL_ECORRUPT, MILL_EIO, or what `fn` has returned.
 *
 * @thread any
 */
#pragma once

#include "pipeline/state/expiring/expiring_format.h"

/** @param entry  borrowed. @return 0 to go on */
typedef int (*expiring_entry_fn)(void *context, const struct expiring_entry *entry,
                                 struct error *e);

struct expiring_keys {
    uint32_t from_group;
    uint32_t to_group; /**< is not included */
    struct slice only; /**< not empty: no other key */
};

/** Visit the value of each key, in no order. The keys are kept in memory meanwhile. */
int expiring_each_value(const struct expiring_place *p, const struct expiring_keys *keys,
                        expiring_entry_fn fn, void *context, struct error *e);

/** Visit all values with a time in [times[0], times[1]), also those that a later entry hides. */
int expiring_each_written(const struct expiring_place *p, const uint64_t times[2],
                          expiring_entry_fn fn, void *context, struct error *e);

/** Remove keys, whether the slices have them or not. @param keys  all different */
int expiring_erase(const struct expiring_place *p, uint64_t epoch, const struct slice *keys,
                   uint32_t count, struct store_batch *batch, struct error *e);
