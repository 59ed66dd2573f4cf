/*
 * The store: where everything that survives lives, in one database, written in one synced batch
 * for each epoch. Two implementations: RocksDB, and memory (tests of jobs, simulation), which can
 * fail and can lose what was not synced.
 *
 *     META    id, format version, graph, scripts, epoch records, sources' partitions
 *     STATE   operator u16, key group u16, encoded key  ->  msgpack value
 *     OUTBOX  epoch u64, output u16  ->  manifest of rows that wait to be published
 *     REDO    epoch u64, number u32  ->  a fragment of a large change. Keys from nine bytes 0xff on
 *             are the store's own
 *     PARTS   operator u16, number u64, key  ->  what an epoch added to a large state
 *
 * A batch takes effect whole or not at all, also across a crash. A synced write makes all earlier
 * writes safe too. Keys of a batch in ascending order, family by family, are about three times
 * cheaper than in hash order; it is not required.
 *
 * Reads and writes: any thread; writes of several threads go one after the other.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buffer.h"
#include "base/bytes.h"
#include "base/error.h"

enum store_family {
    STORE_META,
    STORE_STATE,
    STORE_OUTBOX,
    STORE_REDO,
    STORE_PARTS,
    STORE_FAMILY_COUNT
};

/** Many keys of one family, and what is found. */
struct store_lookup {
    enum store_family family;
    const struct slice *keys; /**< ascending; at most STORE_LOOKUP_MAX */
    uint32_t count;
    struct buffer *values; /**< out: appended, one after the other */
    struct slice *found;   /**< out: each key's value within `values`; data NULL: key not found */
};

#define STORE_LOOKUP_MAX 8192

struct store;
struct store_batch;
struct store_iterator;
struct sorted_change;

/** Changes of STATE with ascending keys, at least one. They need not fit into memory. */
struct store_sorted {
    bool (*next)(void *context, struct sorted_change *next); /**< false at the end */
    void *context;
    uint64_t bytes; /**< about as many as they have */
};

#define STORE_STEP_BYTES ((size_t)16 << 20) /**< of a batch that is a part of a larger change */

/** What a store may use. */
struct store_budget {
    /** For data read from disk, with its indexes and filters: LIMIT_BLOCK_CACHE_BYTES at first. */
    size_t cache_bytes;
    uint32_t threads; /**< for a large write, with the caller's: 1 at first */
    bool has_rows;    /**< the job keeps rows that change, so it will read what it loads */
};

/** One store's functions; use the store_ functions below instead. */
struct store_ops {
    int (*get)(struct store *s, enum store_family f, struct slice key, struct buffer *value,
               struct error *e);
    int (*get_many)(struct store *s, struct store_lookup *l, struct error *e);
    int (*write)(struct store *s, const struct store_batch *b, bool sync, struct error *e);
    /* NULL, or it returns 0 without taking a change: they are written in steps. 1: done */
    int (*write_sorted)(struct store *s, const struct store_sorted *changes, struct error *e);
    struct store_iterator *(*iterate)(struct store *s, enum store_family f, struct slice from,
                                      struct slice to);
    int (*next)(struct store_iterator *i, struct slice *key, struct slice *value, struct error *e);
    void (*iterate_end)(struct store_iterator *i);
    void (*close)(struct store *s);
    void (*set_budget)(struct store *s, struct store_budget b);      /* NULL: it needs none */
    int (*copy)(struct store *s, const char *path, struct error *e); /* NULL: no copies */
};

/** First member of every implementation. */
struct store {
    const struct store_ops *ops;
    struct store *viewed; /**< the store that this store is a view of; else NULL */
    bool keeps_format;    /**< set before a write: an earlier release can read what is written */
    struct fragment_file *fragments; /**< NULL in a view and in memory */
};

/** First member of every implementation's iterator. */
struct store_iterator {
    const struct store_ops *ops;
};

/**
 * Open the RocksDB at a path, or make it.
 * Its memory is bounded as base/limits.h says. A log whose inside is damaged is an error; a torn
 * last record, which no synced write can leave behind, is cut off.
 * @param create  false: MILL_ENOENT when there is no database
 * @return 0; MILL_ENOENT; MILL_EREFUSED when another process has it open; MILL_ECORRUPT; MILL_EIO;
 *         MILL_ENOSPC
 */
int store_open_rocksdb(const char *path, bool create, struct store **result, struct error *e);

/** An empty store in memory. */
struct store *store_create_memory(void);

/** Creates a view of another store, which must stay open as long as the view. The view reads from
 * that store and discards all writes. */
struct store *store_create_view(struct store *s);

/** Memory store only: forget every write since the last synced write, as a power cut does. */
void store_memory_crash(struct store *s);
/** Memory store only: let the n-th write from now on fail with a code (0: no write fails). A failed
 * write changes nothing. */
void store_memory_fail(struct store *s, int after_writes, int code);

void store_close(struct store *s);

void store_set_budget(struct store *s, struct store_budget b);

/**
 * Copies the store as it is now. On the same file system the copy shares the large files, which
 * never change; only the log is copied, which has at most LIMIT_LOG_BYTES.
 * @param path  a folder that is not there
 * @return 0, MILL_ENOSPC, MILL_EIO. Of a store in memory: MILL_EINVAL
 */
int store_copy(struct store *s, const char *path, struct error *e);

/** Append the value to a buffer. @return 0, MILL_ENOENT, MILL_ECORRUPT, MILL_EIO, MILL_ELIMIT */
int store_get(struct store *s, enum store_family f, struct slice key, struct buffer *value,
              struct error *e);

/** Read many keys at once: much cheaper than one after the other. Appending to l->values later
 * makes l->found invalid. @return 0, MILL_ECORRUPT, MILL_EIO, MILL_ELIMIT */
int store_get_many(struct store *s, struct store_lookup *l, struct error *e);

/**
 * @param sync  true: on return 0 this and all earlier writes are on disk
 * @return 0; MILL_ESYNC or MILL_EIO (what is on disk is not known); MILL_ENOSPC (the store may have
 *         to be opened again. A small batch was not written; a large batch was written fully or not
 *         at all)
 */
int store_write(struct store *s, const struct store_batch *b, bool sync, struct error *e);

/** Walk over the keys in [from, to), ascending; `to` empty: to the end. Sees the store as it was
 * at this call. @owns the caller, until store_iterate_end. */
struct store_iterator *store_iterate(struct store *s, enum store_family f, struct slice from,
                                     struct slice to);
/** @param key, value  out: borrowed until the next call. @return 1, 0 at the end, MILL_ECORRUPT,
 * MILL_EIO */
int store_next(struct store_iterator *i, struct slice *key, struct slice *value, struct error *e);
void store_iterate_end(struct store_iterator *i);
/** Declares a local iterator that is ended at the end of its block. */
#define OWNED_ITERATOR __attribute__((cleanup(store_iterator_end))) struct store_iterator
static inline void store_iterator_end(struct store_iterator **i)
{
    store_iterate_end(*i);
}
/** Whether there is any key in [from, to). @return 1, 0, MILL_ECORRUPT, MILL_EIO */
int store_has_any(struct store *s, enum store_family f, struct slice from, struct slice to,
                  struct error *e);

/** A list of changes. @owns the caller */
struct store_batch *store_batch_create(void);
void store_batch_destroy(struct store_batch *b);
/** Declares a local batch that is destroyed at the end of its block: OWNED_BATCH *batch =
 * store_batch_create(); */
#define OWNED_BATCH __attribute__((cleanup(store_batch_end))) struct store_batch
static inline void store_batch_end(struct store_batch **b)
{
    store_batch_destroy(*b);
}
/** Remove all changes from a batch, so that it can be used again. */
void store_batch_clear(struct store_batch *b);
/** Add the changes of another batch without copying them. `from` is empty afterwards. */
void store_batch_move(struct store_batch *b, struct store_batch *from);
/** Key and value are copied. */
void store_batch_put(struct store_batch *b, enum store_family f, struct slice key,
                     struct slice value);
void store_batch_remove(struct store_batch *b, enum store_family f, struct slice key);
/** Remove the keys in [from, to). In STATE, `from` has at most two bytes: with more, RocksDB 7
 *  confuses its hints for insertions, and damages the memtable (its issue 5118). */
void store_batch_remove_range(struct store_batch *b, enum store_family f, struct slice from,
                              struct slice to);
/** Bytes of memory that its changes take. */
size_t store_batch_bytes(const struct store_batch *b);
size_t store_batch_bytes_of(const struct store_batch *b, enum store_family f);

enum store_change { STORE_PUT, STORE_REMOVE, STORE_REMOVE_RANGE };
/** For implementations: called for each change, in order. `value` is the range's end for
 * STORE_REMOVE_RANGE. */
typedef void (*store_batch_fn)(void *context, enum store_change change, enum store_family f,
                               struct slice key, struct slice value);
void store_batch_each(const struct store_batch *b, store_batch_fn fn, void *context);
