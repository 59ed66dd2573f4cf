/*
 * What the kinds of stages share about a shard: its records, and *marks*, which have the stage look
 * at a key that may have no records. types/state_place.h leads to the shard's state.
 *
 * @thread as stage_ops.run
 */
#pragma once

#include "pipeline/flow/merge.h"
#include "pipeline/stage/stage.h"

/** Reads merged records to their end. */
typedef int (*shard_read_fn)(void *context, struct merge *m, struct error *e);
/** Merge the records of all workers, and those of a shuffle of the stage's own (or NULL).
 * @return what `fn` returned, or MILL_EIO */
int shard_read(const struct stage_task *t, struct mill_shuffle *own, shard_read_fn fn,
               void *context, struct error *e);
/** Like shard_read, but reads only the stage's own shuffle. */
int shard_read_own(const struct stage_task *t, struct mill_shuffle *own, shard_read_fn fn,
                   void *context, struct error *e);

/** A key that has records or a mark. */
struct shard_key {
    struct slice key;

    struct merge *merge;
    const struct shuffle_entry *next; /**< NULL at the end of the shard */
};

/** Like shard_read, but calls `fn` once for each key. Records that `fn` does not read are skipped.
 */
int shard_read_keys(const struct stage_task *t, struct mill_shuffle *own,
                    int (*fn)(void *context, struct shard_key *key, struct error *e), void *context,
                    struct error *e);
/** Call `fn` for each record of a key. @return 0, what `fn` returned, or MILL_EIO */
int shard_key_each(struct shard_key *key,
                   int (*fn)(void *context, const struct shuffle_entry *record, struct error *e),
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

/** Add the mark of a key to a shuffle of the stage's own. @return 0, as shuffle_add */
int shard_mark(struct mill_shuffle *own, struct slice key, struct error *e);

/** @return MILL_ECORRUPT */
int shard_damaged_window(struct error *e);

/** A mark is a number of 0 values, which no record is. */
static inline bool shard_is_mark(const struct shuffle_entry *entry)
{
    return entry->cell.kind == MILL_NUMBER && entry->cell.len == 0;
}

/** Like merge_next, but *entry is NULL at the end. @return 0, or as merge_next */
static inline int shard_step(struct merge *m, const struct shuffle_entry **entry, struct error *e)
{
    int rc = merge_next(m, entry, e);
    *entry = rc == 1 ? *entry : NULL;
    return rc == 1 ? 0 : rc;
}

/** Compares an entry's key with another key, in the order of a shuffle. */
static inline int shard_compare_key(const struct shuffle_entry *entry, uint16_t group,
                                    struct slice key)
{
    return entry->key_group != group
               ? entry->key_group - group
               : slice_compare((struct slice){entry->key, entry->key_size}, key);
}
