/*
 * Applies sorted fragments of STATE (fragment.h) in the order of their keys, so that an epoch adds
 * one sorted run to RocksDB. In the order of their numbers they would make a run for each 16 MiB,
 * and each lookup would ask all of these until they were compacted.
 *
 * A fragment is read when the merge reaches its first key. Most fragments overlap few others, since
 * each has one kind of entry of one shard.
 *
 * @thread any, one at a time
 */
#pragma once

#include "base/memory.h"
#include "pipeline/state/store.h"

struct fragment_start;

/** The sorted fragments of an epoch. All zero at first. */
struct fragment_list {
    struct fragment_start *items;
    uint32_t count;
    uint32_t capacity;
    uint64_t bytes;
    struct arena keys;
};

/** @param fragment  its keys ascend, and it is not empty */
void fragment_list_add(struct fragment_list *l, uint32_t number, struct slice fragment);
/** Empty the list, and free its memory. */
void fragment_list_clear(struct fragment_list *l);

/**
 * Write the last change of each key to the store.
 * @return 1; 0: too many fragments overlap, so only some keys were written; MILL_ECORRUPT, or as
 *         store_write
 */
int fragment_merge(struct fragment_list *l, struct store *store, uint64_t epoch, struct error *e);
