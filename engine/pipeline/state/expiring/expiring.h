/*
 * Values of keys that are written once, seldom read, and gone at a known time: the ids that
 * drop_duplicates has seen, the records that wait in a join. As entries of STATE, each would be
 * sorted, looked for in vain, compacted and removed by itself. Here an epoch writes them in bulk,
 * as *slices*, and a slice is removed whole when the time of its last entry has passed.
 *
 *     put ─► a slice ─┬─► blocks of entries                         in PARTS
 *                     └─► a directory with the hashes of its keys   in STATE ─► the index, in
 * memory find ─► the index ─► most often nothing; else a block ─► the key's newest entry
 *
 * The slices are an addition to STATE, which the stage still reads. They may refuse any value, and
 * the stage then puts it into STATE. A key has its value in one of the two, never in both.
 *
 * A slice never changes: a later entry of a key, or its removal, hides the earlier ones. It has no
 * earlier time than they have, so it is not gone before them.
 *
 * Where a value goes depends only on the store and the epoch, so an epoch that runs again agrees.
 *
 * The index outlives the epoch, and takes the epoch's slices before they are committed. It is used
 * only if the shard's note is as it left it. After a start, a failed epoch or an edit, it is made
 * again from the directories.
 *
 * @thread one at a time for each shard
 */
#pragma once

#include "base/memory.h"
#include "pipeline/state/expiring/expiring_writer.h"

/** What a shard keeps in memory between epochs. All zero: nothing. */
struct expiring_cache {
    struct expiring_index index;
    uint64_t history; /**< of the note that the index matches */
    bool is_valid;
};

void expiring_cache_deinit(struct expiring_cache *c);

/** After an epoch, an entry is gone if its time plus life_ms is before due_ms. */
struct expiring_time {
    uint64_t due_ms;
    uint64_t life_ms; /**< or EXPIRING_SAME_LIFE: as in the epochs before */
};

#define EXPIRING_SAME_LIFE UINT64_MAX

struct expiring_options {
    struct expiring_place place;
    struct expiring_cache *cache; /**< borrowed */
    size_t cache_bytes_max;       /**< no value is taken for which the index would need more */
    uint64_t epoch;
    uint64_t records; /**< about how many the epoch has for all shards */
    struct expiring_time time;
    bool packs; /**< its blocks: they take half the disk, and several times as long to read */
};

struct expiring {
    struct expiring_cache *cache;
    struct expiring_note stored;
    struct expiring_writer writer;
    uint64_t room;          /**< for so many more entries */
    uint64_t least_records; /**< of an epoch that makes slices */
    bool has_enough;        /**< of records */
    uint64_t asked;         /**< keys that were looked up... */
    uint64_t found;         /**< ...and those of them that had a value */
    bool is_full;           /**< a value was refused for lack of room */
    struct value_codec codec;
    struct buffer blocks;
    struct arena values;
};

/** Begin a shard's epoch. expiring_deinit is needed in any case.
 *  @return 0, MILL_ECORRUPT, MILL_EIO */
int expiring_begin(struct expiring *x, const struct expiring_options *o, struct error *e);
void expiring_deinit(struct expiring *x);

/** The time of a key that has no value in the slices. */
#define EXPIRING_NONE UINT64_MAX

/** Keys that were looked up in STATE. */
struct expiring_lookup {
    const struct slice *keys; /**< of STATE */
    uint32_t count;
    struct slice *found; /**< in: data NULL without a value; out: borrowed until the next call */
    uint64_t *times;     /**< out: of a value that is in the slices; else EXPIRING_NONE */
};

/** Add the values that the slices had before the epoch. @return 0, MILL_ECORRUPT, MILL_EIO */
int expiring_find(struct expiring *x, const struct expiring_lookup *l, struct error *e);

/* An epoch changes a key once. `old_ms` is its time from expiring_find. */

/** Whether expiring_put may be called. If not, call expiring_remove, and put the value into STATE.
 *  The key must have no value in STATE. */
bool expiring_takes(struct expiring *x, const struct expiring_entry *entry, uint64_t old_ms);
void expiring_put(struct expiring *x, const struct expiring_entry *entry, uint64_t old_ms,
                  struct store_batch *batch);
void expiring_remove(struct expiring *x, struct slice key, uint64_t old_ms,
                     struct store_batch *batch);

/** Write what is left, and remove the slices that are gone. @return 0, MILL_ECORRUPT, MILL_EIO */
int expiring_end(struct expiring *x, struct store_batch *batch, struct error *e);

/** Whether an entry would be gone after an epoch, or the store cannot be read. */
bool expiring_has_due(const struct expiring_place *p, struct expiring_time time);
