/*
 * Tells from the hash of a key which blocks of a shard may have it. It has no keys, so a key that
 * is not there is taken for one that is about once in a thousand times, or less often.
 *
 *     slot     u32: the low bits of a hash, and below them the place of a block in `blocks`
 *     bucket   16 slots, which are one line of the processor's cache
 *
 * A hash has two buckets, and goes into the emptier one. So no search goes on to a third, and a
 * slot is removed by clearing it. The few hashes that find both full are in a list.
 *
 * The slots lack the bits for a larger table, so an index does not grow. A full one is made again
 * from the directories.
 *
 * Pure. @thread one at a time
 */
#pragma once

#include "pipeline/state/expiring/expiring_format.h"

struct expiring_overflow;

/** All zero: empty, and without room. */
struct expiring_index {
    uint32_t *slots;
    void *memory; /**< of the slots */
    uint32_t bucket_count;
    uint32_t place_bits;
    uint64_t entry_count;
    struct expiring_block *blocks; /**< a free one has the number 0, and the next as its part */
    uint32_t used_places;          /**< places from 1 to this one have been used */
    uint32_t free_place;           /**< the first among those; 0: none */
    uint32_t block_count;
    struct expiring_overflow *overflow;
    uint32_t overflow_count;
    uint32_t overflow_capacity;
};

/** The memory of an index for so many entries and blocks. */
size_t expiring_index_bytes(uint64_t entries, uint64_t blocks);
/** Make an index empty, with room for these and some more. */
void expiring_index_reset(struct expiring_index *x, uint64_t entries, uint64_t blocks);
void expiring_index_deinit(struct expiring_index *x);
/** Whether a new index would be far smaller. */
bool expiring_index_is_too_large(const struct expiring_index *x);

/** Add the entries of a slice. @return false: there is no room, and nothing has changed */
bool expiring_index_add(struct expiring_index *x, const struct expiring_directory *d);
/** Remove the entries of a slice that was added. */
void expiring_index_remove(struct expiring_index *x, const struct expiring_directory *d);

/** Have the processor load the buckets of a hash that is wanted soon. */
void expiring_index_expect(const struct expiring_index *x, uint32_t hash);
#define EXPIRING_INDEX_AHEAD 8
/** Return the newest block with a number below `below` that may have a key; or the number 0. */
struct expiring_block expiring_index_find(const struct expiring_index *x, uint32_t hash,
                                          uint64_t below);
