/*
 * The feed turns a fetcher's parcels into the blocks of epochs, and moves the positions.
 *
 * Messages are not kept until the commit, since an epoch may have a gigabyte of them. The feed
 * notes the range of each block instead, and a rerun fetches these ranges again. Blocks are ordered
 * by partition and offset, not by their arrival, so the rerun can read one partition at a time.
 *
 * Owner: the source. @thread the coordinator's
 */
#pragma once

#include "source/kafka/fetcher.h"

struct feed {
    struct fetcher *fetcher;
    struct positions *positions;
    bool once;                   /**< partitions are read up to their `end`, one after the other */
    bool must_assign;            /**< the fetcher does not read the assigned partitions now */
    struct parcel_budget budget; /**< what the running epoch may still take */

    struct parcel *rest; /**< the next one, which did not fit into a budget; or NULL */
    struct parcel *out;  /**< those that workers have */

    struct kafka_range *blocks; /**< of the running epoch */
    uint32_t block_count;
    uint32_t block_capacity;
    bool is_rerun;
    uint32_t rerun_count; /**< blocks that have come again */
};

/** Also closes the fetcher. */
void feed_deinit(struct feed *f);

/** The next block. Its order lacks the source. @return false: there is none now */
bool feed_next(struct feed *f, struct source_block *block);
void feed_done(struct feed *f, const struct source_block *block);

/** Whether each assigned partition was handed out to its end. */
bool feed_is_drained(const struct feed *f);
/** Whether the epoch must wait for more blocks. */
bool feed_is_waiting(const struct feed *f);

void feed_committed(struct feed *f);
/** The blocks of the running epoch come again, and no others. No worker holds one. */
void feed_abandon(struct feed *f);
/** Forget the running epoch, and go on after the last commit. No worker holds a block. */
void feed_reset(struct feed *f);
