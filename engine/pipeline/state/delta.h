/*
 * The state change of one epoch. Workers add to it shard by shard, in key order; the commit writes
 * it with everything else. Beyond LIMIT_DELTA_BYTES, or a quarter of that in one shard, it goes
 * into the store's REDO family in fragments, and the commit only names their number and checksum.
 * So the commit stays small, synced and atomic. From the first fragment on, a shard of a stage
 * holds at most a 64th of the limit.
 *
 *     add (worker, per stage and shard) ──► batch ─┬─► into the epoch's batch      (small)
 *                                                  └─► REDO (n, fragment), then applied (large)
 *
 * A store on disk has the fragments in a file, to which REDO refers (fragment_file.h).
 *
 * New parts (parts.h) need no fragments: many of them are written ahead, to their own family.
 *
 * delta_recover, on opening: fragments that the newest commit names are applied, perhaps a second
 * time, which does no harm. All other fragments are removed.
 *
 * @thread delta_batch: any worker, each its own (stage, shard); the rest: the coordinator
 */
#pragma once

#include <pthread.h>
#include <stdint.h>

#include "base/error.h"
#include "base/limits.h"
#include "pipeline/state/epoch_record.h"
#include "pipeline/state/fragment_merge.h"
#include "pipeline/state/store.h"

/** The changes of one shard of a stage. */
struct delta_shard {
    struct store_batch *batch; /**< NULL until used */
    size_t counted;            /**< of its bytes, in delta.bytes */
    struct store_batch *parts; /**< new ones, until they are many or the shard ends; or NULL */
};

struct delta {
    struct store *store;
    uint64_t epoch;
    struct delta_shard *shards; /**< [stage * SHARD_COUNT + shard] */
    bool forgets;               /**< it is never committed, and keeps no large change */
    bool is_logged;             /**< it goes to changelogs, so nothing is written ahead */
    uint32_t stage_count;
    size_t bytes_max;            /**< LIMIT_DELTA_BYTES; tests make it small */
    pthread_mutex_t lock;        /**< protects the fields below */
    size_t bytes;                /**< in all batches */
    uint32_t fragment_count;     /**< written to REDO */
    uint64_t checksum;           /**< over the fragments' checksums, in order */
    struct fragment_list sorted; /**< the fragments that have only changes of STATE */
    bool is_ahead;               /**< parts were written, and their epoch is not committed */
    bool has_failed;             /**< in such a write: reopen the store before delta_begin */
    struct error failure;
};

void delta_init(struct delta *d, struct store *store, uint32_t stage_count, size_t bytes_max);
void delta_deinit(struct delta *d);

/** Begin an epoch (again): forget all changes, and remove those that were written. */
int delta_begin(struct delta *d, uint64_t epoch, struct error *e);

/** Where the changes of a shard are added; keys ascending. Valid until delta_added or
 *  delta_end_shard. */
struct store_batch *delta_batch(struct delta *d, uint32_t stage, uint32_t shard);
/** Call this after adding changes: it writes fragments if the shard's batch is too large. If that
 *  fails, it drops all further changes, and delta_end_shard and delta_commit_into return the error.
 *  @thread as delta_batch */
void delta_added(struct delta *d, uint32_t stage, uint32_t shard);
/** Add a part of this epoch, which the epoch must not remove again. Fails as delta_added.
 *  @thread as delta_batch */
void delta_put_part(struct delta *d, uint32_t stage, uint32_t shard, struct slice key,
                    struct slice value);
/** Call this when a stage has finished a shard. If the change goes to REDO, so does all that this
 *  stage and the earlier ones hold for the shard. @thread as delta_batch */
int delta_end_shard(struct delta *d, uint32_t stage, uint32_t shard, struct error *e);

/** At the end of the epoch, add the change to the epoch's batch, or write the rest of the change to
 * REDO. Sets the fragments' count and checksum in `record`. */
int delta_commit_into(struct delta *d, struct store_batch *batch, struct epoch_record *record,
                      struct error *e);
/** The batch was written: apply the fragments and remove them. */
int delta_committed(struct delta *d, const struct epoch_record *record, struct error *e);

/** Add the changes of a fragment in REDO to a batch. @return 0, MILL_ECORRUPT, MILL_EIO */
int delta_read_fragment(struct store *store, uint64_t epoch, uint32_t fragment,
                        struct store_batch *batch, struct error *e);

/** Call this when a store is opened. @param record newest epoch; NULL for an empty store */
int delta_recover(struct store *store, const struct epoch_record *record, struct error *e);
