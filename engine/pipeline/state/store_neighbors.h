/*
 * Lookups of keys that are neighbors in RocksDB's tables, as when all open sessions end at once.
 *
 * A search for one key asks the filter and the index of each sorted run. A step from one key to the
 * next costs a tenth of that. So a lookup of many keys begins as a walk, which ends as soon as it
 * passes too many unwanted entries. Older versions in other runs count too. The other keys are then
 * searched one by one.
 *
 * @thread any
 */
#pragma once

#include "base/memory.h"
#include "pipeline/state/store_database.h"

/** The keys of a lookup for which the tables are asked. */
struct store_asked {
    uint32_t count;
    uint32_t *places; /**< in the lookup */
    const char **keys;
    size_t *sizes;
};

/**
 * Answers some leading keys of the lookup, possibly all of them or none. Reports no error: the
 * search for the next key will.
 * @param values gets copies of what was found, a few MiB at most
 * @return how many keys are answered in l->found
 */
uint32_t store_neighbors_find(struct rocksdb_store *s, struct store_lookup *l,
                              const struct store_asked *a, struct arena *values);
