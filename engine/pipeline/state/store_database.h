/*
 * The store on disk, as the files store_*.c share it. All others use state/store.h.
 */
#pragma once

#include <pthread.h>
#include <rocksdb/c.h>
#include <stdatomic.h>

#include "pipeline/state/store.h"
#include "pipeline/state/store_status.h"
#include "pipeline/state/verify/store_order.h"

/** RocksDB requires a family "default". It is the first, and has the store's own notes. */
#define STORE_HANDLE_COUNT (STORE_FAMILY_COUNT + 1)

struct recent;

struct rocksdb_store {
    struct store base;
    char *path;
    rocksdb_t *db;
    rocksdb_column_family_handle_t *handles[STORE_HANDLE_COUNT];
    rocksdb_cache_t *cache;
    rocksdb_readoptions_t *read;
    rocksdb_readoptions_t *read_once; /**< does not fill the block cache */
    atomic_uint parts_lookups;
    rocksdb_writeoptions_t *write;
    rocksdb_flushoptions_t *flush;
    struct recent *recent;
    bool is_scratch;                  /**< it is thrown away, so nothing is compacted */
    bool has_tiers;                   /**< STATE is compacted in tiers: store_options.h */
    atomic_uint threads;              /**< store_budget */
    atomic_bool has_rows;             /**< likewise */
    atomic_uint iterators;            /**< open ones */
    atomic_ullong bulk_count;         /**< files that were begun since it was opened */
    atomic_uint lookups_without_walk; /**< store_neighbors.h */
    atomic_uint last_walk_pause;      /**< likewise */
    atomic_bool is_half_written; /**< a batch is in the log, but its files are not ingested yet */
    pthread_mutex_t writing;     /**< protects the fields below */
    struct store_order *order;   /**< numbers the writes */
    rocksdb_writebatch_t *batch; /**< reused by each write */
    bool is_written;             /**< written since it was opened, and no write has failed */
    struct error unfinished; /**< why a write is half done; opening the store again finishes it */
};

static inline rocksdb_column_family_handle_t *store_handle(const struct rocksdb_store *s,
                                                           enum store_family f)
{
    return s->handles[f + 1];
}

/** For readers: waits until a half-written batch is whole, because its changes in the log may refer
 * to its changes in the files. */
static inline struct rocksdb_store *store_when_whole(struct store *base)
{
    struct rocksdb_store *s = (struct rocksdb_store *)base;
    if (atomic_load(&s->is_half_written)) {
        pthread_mutex_lock(&s->writing);
        pthread_mutex_unlock(&s->writing);
    }
    return s;
}

static inline int store_refuse_if_unfinished(const struct rocksdb_store *s, struct error *e)
{
    int code = s->unfinished.code;
    return code == 0 ? 0 : error_set(e, code, "%s", s->unfinished.message);
}

/** @param text  RocksDB's error, which is freed; NULL if the write succeeded. @return as
 * store_write */
static inline int store_result_of_write(const struct rocksdb_store *s, char *text, struct error *e)
{
    return text == NULL ? 0 : store_status_fail(s->path, store_status_of_write(text), text, e);
}

/** Returns the size of a family's tables. */
static inline uint64_t store_table_bytes(const struct rocksdb_store *s, enum store_family f)
{
    uint64_t bytes = 0;
    (void)rocksdb_property_int_cf(s->db, store_handle(s, f), "rocksdb.live-sst-files-size", &bytes);
    return bytes;
}
