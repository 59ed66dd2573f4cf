/*
 * What the kinds of stages share about a shard: its records, what it changes in the store, and its
 * entries by time.
 *
 * An entry by time (pipeline/state/keys.h) is a key at which the stage must look when that time has
 * come, or a key's part of a window's pane.
 *
 * @thread as stage_ops.run, except shard_each_due and shard_has_due: the coordinator too
 */
#pragma once

#include "pipeline/flow/merge.h"
#include "pipeline/stage/stage.h"

/** Reads merged records to their end. */
typedef int (*shard_read_fn)(void *context, struct merge *m, struct error *e);
/** Merge the records of all workers, and those of a shuffle of the stage's own (or NULL), which is
 * sealed. @return what `fn` returned, or MILL_EIO */
int shard_read(const struct stage_task *t, struct mill_shuffle *own, shard_read_fn fn,
               void *context, struct error *e);
/** Like shard_read, but reads only the stage's own shuffle. */
int shard_read_own(const struct stage_task *t, struct mill_shuffle *own, shard_read_fn fn,
                   void *context, struct error *e);

/** Whether some worker's records are on disk. If not, the bytes of merged entries stay where they
 * are until the next epoch. */
static inline bool shard_has_spilled(const struct stage_task *t)
{
    bool has = false;
    for (uint32_t i = 0; i < t->worker_count; i++) {
        has = has || t->shuffles[i]->run_count > 0;
    }
    return has;
}

/** About how many records the stage has for all shards. Those on disk count as many. */
uint64_t shard_count_records(const struct stage_task *t);

/** Where the shard's changes to the store are added, ascending within a family of keys. */
struct store_batch *shard_changes(const struct stage_task *t);
/** After some changes: write them to disk if there are too many.
 * @param before  bytes of the batch before they were added. @return as delta_check */
int shard_check_changes(const struct stage_task *t, size_t before, struct error *e);
/**
 * For loops over any number of entries: calls shard_check_changes each time that `more` bytes were
 * added.
 * @param checked in and out: bytes of the batch at the last check
 */
int shard_check_after(const struct stage_task *t, size_t *checked, size_t more, struct error *e);

/** Remove all entries whose keys begin with a prefix. @return 0, MILL_ECORRUPT, MILL_EIO */
int shard_remove_all(const struct stage_task *t, struct slice prefix, struct error *e);
/**
 * Returns an iterator over the entries with this prefix.
 * @owns the caller, until store_iterate_end
 */
struct store_iterator *shard_iterate_all(const struct stage_task *t, struct slice prefix);

/** @param key, value  borrowed. @return 0 to go on */
typedef int (*shard_due_fn)(void *context, struct slice key, struct slice value, struct error *e);
/** Call `fn` for each entry of the shard with a time before `end_ms`, by time. @return 0, what `fn`
 * returned, MILL_ECORRUPT or MILL_EIO */
int shard_each_due(const struct stage_task *t, uint64_t end_ms, shard_due_fn fn, void *context,
                   struct error *e);
/** Like shard_each_due, but only for entries from `from_ms` on. */
int shard_each_between(const struct stage_task *t, uint64_t from_ms, uint64_t end_ms,
                       shard_due_fn fn, void *context, struct error *e);
/** Whether any shard of the stage has an entry before `end_ms`, or cannot be read. */
bool shard_has_due(const struct stage_task *t, uint64_t end_ms);

/** Let a stage look at a key that may have no records: add a mark to its own shuffle.
 * @param entry  of the store: a header, then the key
 * @param what   names the key in a message. @return 0, MILL_ECORRUPT, as shuffle_add */
int shard_mark(struct mill_shuffle *own, struct slice entry, size_t head_size, const char *what,
               struct error *e);
/** Mark the keys of all entries and lists (due_lists.h) before `end_ms`, and remove these. */
int shard_mark_due(const struct stage_task *t, uint64_t end_ms, struct mill_shuffle *own,
                   const char *what, struct error *e);

/** @return MILL_ECORRUPT */
int shard_damaged_window(struct error *e);

/** A mark is a number of 0 values, which no record is. */
static inline bool shard_is_mark(const struct shuffle_entry *entry)
{
    return entry->cell.kind == MILL_NUMBER && entry->cell.len == 0;
}
