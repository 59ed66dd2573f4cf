/*
 * How a store's memory is divided between its recent changes and its block cache.
 *
 * Recent changes always get STORE_MEMTABLES_BYTES. More pays only if it spares the tables: while
 * most changes replace earlier ones, or while the job reads what it writes and its state may fit.
 * Then they take the rest of the budget, and with it most of the block cache.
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
#define ALLOWANCE_SAMPLE_BYTES (4 * MIB)

struct allowance {
    uint64_t cache_bytes; /**< the option state_cache */
    bool has_rows;        /**< store_budget */

    /* Of the current sample of writes. */
    uint64_t written; /**< bytes */
    uint64_t found;   /**< bytes of the entries that lookups have found meanwhile */
    bool may_fit; /**< in the last sample they were a third as many, and the tables were small */

    /* Of the current sample of merges. */
    uint64_t merged; /**< bytes */
    int64_t grown;   /**< by how much they made the pages grow */
    bool replaces;   /**< in the last sample, that was less than half of their bytes */
};

static inline uint64_t allowance_max(const struct allowance *a)
{
    return min_u64(ALLOWANCE_OWN_BYTES + a->cache_bytes / 4 * 3, ALLOWANCE_RECENT_MAX);
}

/** @return whether allowance_end_sample is due */
static inline bool allowance_note_write(struct allowance *a, uint64_t bytes)
{
    a->written += bytes;
    return a->written >= ALLOWANCE_SAMPLE_BYTES;
}

/** Rows are loaded before they change, and should still be in the pages then.
 *  @param table_bytes  of STATE on the disk, with old versions */
static inline void allowance_end_sample(struct allowance *a, uint64_t table_bytes)
{
    bool is_read = a->found >= a->written / 3 || (a->has_rows && table_bytes == 0);
    a->may_fit = is_read && table_bytes < allowance_max(a);
    a->written = a->found = 0;
}

static inline void allowance_note_merge(struct allowance *a, uint64_t bytes, int64_t grown)
{
    a->merged += bytes;
    a->grown += grown;
    if (a->merged >= ALLOWANCE_SAMPLE_BYTES) {
        a->replaces = a->grown < (int64_t)(a->merged / 2);
        a->merged = 0;
        a->grown = 0;
    }
}

static inline bool allowance_is_large(const struct allowance *a)
{
    return a->replaces || a->may_fit;
}

/** Returns the bytes that the recent changes may have. */
static inline uint64_t allowance_of_recent(const struct allowance *a)
{
    return allowance_is_large(a) ? allowance_max(a) : STORE_MEMTABLES_BYTES;
}

/** Returns the bytes that the recent changes leave to the block cache. */
static inline uint64_t allowance_of_cache(const struct allowance *a, uint64_t recent_bytes)
{
    uint64_t lent = recent_bytes - min_u64(recent_bytes, ALLOWANCE_OWN_BYTES);
    return a->cache_bytes - min_u64(lent, a->cache_bytes / 4 * 3);
}
