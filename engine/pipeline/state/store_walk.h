/*
 * Walks over the store on disk. A walk over STATE merges the tables with the recent changes
 * (recent/recent.h). The functions are those of struct store_ops.
 *
 * Walks use RocksDB's automatic readahead. Most find little, so a fixed readahead in each sorted
 * run would be wasted.
 */
#pragma once

#include "pipeline/state/store_database.h"

struct store_iterator *store_walk_begin(struct store *base, enum store_family f, struct slice from,
                                        struct slice to);
int store_walk_next(struct store_iterator *base, struct slice *key, struct slice *value,
                    struct error *e);
void store_walk_end(struct store_iterator *base);
