/*
 * Finds the first keys of an operator's state within a range, in the order of the keys.
 *
 * The store sorts keys only within each key group, so this seeks once in each group that has keys.
 * Its time does not grow with the number of keys. Only expiring entries have no order, and are all
 * read; a key of these may have been removed since. @thread any
 */
#pragma once

#include "pipeline/state/store.h"

struct key_range {
    uint16_t operator_number;
    struct slice from;       /**< an encoded key, which is included; empty: from the first */
    struct slice to;         /**< is not included; empty: to the last */
    uint32_t limit;          /**< at least 1 */
    uint32_t skipped_shards; /**< a bit for each shard that key_range_find leaves out */

    struct buffer *keys; /**< the result, sorted */
    uint32_t count;
};

/** Call key_range_deinit in any case. @return 0, MILL_ECORRUPT, MILL_EIO */
int key_range_find(struct key_range *r, struct store *store, struct error *e);
/** Instead of key_range_find, for a state whose keys are stored elsewhere: call this with each
 * key. */
void key_range_offer(struct key_range *r, struct slice key);
void key_range_deinit(struct key_range *r);
