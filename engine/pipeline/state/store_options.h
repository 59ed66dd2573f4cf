/*
 * How RocksDB is set up. The reasons for the values are beside them in store_options.c, and in
 * docs/internals/store.md.
 *
 * RocksDB 7.8 reads what 9.10 wrote. The tables have a fixed format. The new fields of the MANIFEST
 * are marked as safe to ignore, the log has new records only for timestamps in keys, and the file
 * OPTIONS is never read. 7.8 orders level 0 by sequence numbers, and 9.10 by its epoch numbers. The
 * two agree, because the memtable is flushed before a file is ingested.
 */
#pragma once

#include <rocksdb/c.h>
#include <stdbool.h>

#include "base/limits.h"

/** All memtables together. */
#define STORE_MEMTABLES_BYTES (LIMIT_MEMTABLE_BYTES * LIMIT_MEMTABLE_COUNT)

/**
 * The caller owns the options that the functions of this file return.
 * @param create create the database if it is missing
 */
rocksdb_options_t *store_database_options(bool create);
/** Options for the family STATE, which may be large. */
rocksdb_options_t *store_state_options(rocksdb_cache_t *cache);
/** Options for writing a file of STATE that has a bounded size, and is soon merged. Its filter is
 *  in one piece, which a lookup asks at a third of the cost, and stays in memory. */
rocksdb_options_t *store_new_tier_options(rocksdb_cache_t *cache);
/** Make RocksDB merge sorted runs of similar size, in place of keeping levels. That writes each
 *  entry less often, and needs more of the disk. It opens a store of either kind. Takes `state`. */
rocksdb_options_t *store_state_in_tiers(rocksdb_options_t *state);
/** Options for the family PARTS, which gets large values that are written once. */
rocksdb_options_t *store_parts_options(rocksdb_cache_t *cache);
/** Options for the family REDO, which gets the fragments of a large change, and the log of recent
 * changes. */
rocksdb_options_t *store_redo_options(rocksdb_cache_t *cache);
/** Options for the other families. */
rocksdb_options_t *store_small_options(rocksdb_cache_t *cache);
/** For walks over many keys. */
rocksdb_readoptions_t *store_walk_options(void);
