/*
 * How a store's memory is divided between its recent changes and its block cache.
 *
 * Recent changes always get STORE_MEMTABLES_BYTES. More pays only if it spares the tables: while
 * the whole state may fit, or while most changes replace earlier ones. Then they take the rest of
 * the budget, and with it most of the block cache, which such a job hardly reads.
 *
 * Pure. @thread one at a time
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/limits.h"
#include "base/min_max.h"
#include "pipeline/state/store_options.h"

#define ALLOWANCE_OWN_BYTES    (80 * MIB)  /* the budget is this and the option state_cache */
#define ALLOWANCE_RECENT_MAX   (256 * MIB) /* a start reads all recent changes again */
#define ALLOWANCE_SMALL_TABLES (16 * MIB)
#define ALLOWANCE_SAMPLE_BYTES (4 * MIB)

struct allowance {
    uint64_t cache_bytes; /**< the option state_cache */
    uint64_t table_bytes; /**< of STATE, on the disk */
    uint64_t sampled;     /**< bytes of the changes in the current sample */
    int64_t grown;        /**< by how much they made the pages grow */
    bool replaces;        /**< in the last sample, that was less than half of their bytes */
};

static inline void allowance_note_merge(struct allowance *a, uint64_t bytes, int64_t grown)
{
    a->sampled += bytes;
    a->grown += grown;
    if (a->sampled >= ALLOWANCE_SAMPLE_BYTES) {
        a->replaces = a->grown < (int64_t)(a->sampled / 2);
        a->sampled = 0;
        a->grown = 0;
    }
}

static inline bool allowance_is_large(const struct allowance *a)
{
    return a->replaces || a->table_bytes < ALLOWANCE_SMALL_TABLES;
}

/** Returns the bytes that the recent changes may have. */
static inline uint64_t allowance_of_recent(const struct allowance *a)
{
    uint64_t most = min_u64(ALLOWANCE_OWN_BYTES + a->cache_bytes / 4 * 3, ALLOWANCE_RECENT_MAX);
    return allowance_is_large(a) ? most : STORE_MEMTABLES_BYTES;
}

/** Returns the bytes that the recent changes leave to the block cache. */
static inline uint64_t allowance_of_cache(const struct allowance *a, uint64_t recent_bytes)
{
    uint64_t lent = recent_bytes - min_u64(recent_bytes, ALLOWANCE_OWN_BYTES);
    return a->cache_bytes - min_u64(lent, a->cache_bytes / 4 * 3);
}
