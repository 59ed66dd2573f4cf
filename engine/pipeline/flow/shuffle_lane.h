/*
 * A *lane* has one worker's entries for one shard, in the order in which they came. Each is one
 * contiguous *row*:
 *
 *     struct shuffle_entry, key, parsed fields, value
 *
 * A row never moves. Whoever reads a shard sorts small references to the rows of all its lanes. The
 * sort brings the rows into the processor's cache, where the stage then finds them.
 *
 * Pure. @thread one that appends, or any number that sort
 */
#pragma once

#include "base/memory.h"
#include "pipeline/flow/shuffle_entry.h"

struct shuffle_lane {
    struct arena rows;
    const struct shuffle_entry **entries;
    uint32_t count;
    uint32_t capacity;
};

struct shuffle_ref {
    uint64_t prefix; /**< 64 bits of the key, which decide nearly every comparison */
    const struct shuffle_entry *entry;
};

struct shuffle_refs {
    struct shuffle_ref *items; /**< owned */
    uint32_t count;
};

/** Sort the entries of some lanes of one shard, as shuffle_compare does. Equal entries keep the
 * order of the lanes, and their order in a lane. */
struct shuffle_refs shuffle_sort(const struct shuffle_lane *const *lanes, uint32_t lane_count);

/** Prefetch the beginning of the row that comes some steps after `at`. Always inlined, because GCC
 * drops a call that only prefetches. */
static inline __attribute__((always_inline)) void shuffle_prefetch(const struct shuffle_ref *at,
                                                                   const struct shuffle_ref *end)
{
    enum { AHEAD = 8, LINE = 64 };
    if (end - at > AHEAD) {
        const char *row = (const char *)at[AHEAD].entry;
        __builtin_prefetch(row);
        __builtin_prefetch(row + LINE);
        __builtin_prefetch(row + LINE + LINE / 2);
    }
}

/** Like shuffle_prefetch, and also prefetch the value of a nearer row. */
static inline __attribute__((always_inline)) void
shuffle_prefetch_values(const struct shuffle_ref *at, const struct shuffle_ref *end)
{
    enum { AHEAD = 3, LINE = 64, BYTES_MAX = 6 * LINE };
    shuffle_prefetch(at, end);
    size_t size = end - at > AHEAD ? shuffle_value_size(at[AHEAD].entry) : 0;
    if (size == 0) {
        return;
    }
    const char *value = at[AHEAD].entry->cell.ptr - at[AHEAD].entry->parsed_size;
    for (size_t i = 0; i < size && i < BYTES_MAX; i += LINE) {
        __builtin_prefetch(value + i);
    }
    __builtin_prefetch(value + size - 1);
}
