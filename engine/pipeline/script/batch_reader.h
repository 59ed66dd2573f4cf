/*
 * Lets functions of the script read a whole batch, and keeps the rows that they give.
 *
 *     shuffles of all workers ─merge─► mill_batch_read ─► the function ─► results
 *
 * The records are read from where they are, in memory or on disk. The results go to disk beyond a
 * budget. So neither must fit into memory.
 *
 * Contracts of the functions for Lua are in base/tidemill_ffi.h. @thread the worker's
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/error.h"
#include "base/ffi.h"
#include "pipeline/flow/merge.h"
#include "pipeline/flow/rows.h"
#include "pipeline/flow/shuffle.h"

/** A run of records of a merge that have the same key: one partition of a stage. */
struct batch_partition {
    struct merge *merge;
    const struct shuffle_entry *next; /**< the next record of the merge, while rc is 1 */
    int rc;                           /**< of merge_next */
    char key[SHUFFLE_PARTITION_KEY_BYTES];
    uint32_t key_size;
};

/** Read the merge's first record, and begin a run with it. */
void batch_partition_begin(struct batch_partition *p, struct merge *m, struct error *e);
/** Continue with the next run. */
void batch_partition_begin_next(struct batch_partition *p);
/** Whether the run has another record. */
bool batch_partition_has_next(const struct batch_partition *p);
/** Leave out the next record. */
void batch_partition_skip(struct batch_partition *p, struct error *e);

struct mill_batch {
    bool is_open; /**< a function is running, and may read `shuffles` or `part` */
    struct mill_shuffle *const *shuffles; /**< of all workers; shard i has input i */
    uint32_t shuffle_count;
    struct merge
        sorted[SHARD_COUNT];      /**< by input, once it was opened: its readers borrow the sort */
    struct batch_partition *part; /**< if not NULL, only this run is read, and only once */
    uint64_t epoch;
    struct mill_batch_reader *readers; /**< the open readers */
    struct mill_rows results; /**< each has an encoded key, which may be empty, and msgpack */
    struct error error;       /**< of a read that failed */
};

void batch_init(struct mill_batch *b, const char *spill_folder);
void batch_deinit(struct mill_batch *b);

/** Begin a call. The caller has set `shuffles` and `epoch`. */
void batch_open(struct mill_batch *b);
/** Ends the call. The script may have kept readers, which read nothing from now on. */
void batch_close(struct mill_batch *b);
