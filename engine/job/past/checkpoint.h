/*
 * Checkpoints: the job between two batches, from where a fork can run the following batches.
 *
 *     checkpoints/<index>/store/   a copy of the store, which shares its large files
 *                         NOTE     struct checkpoint, and what the job had in memory only
 *                         RECEIVED what past/received had by then: no later batch reads it
 *
 * A checkpoint is made and removed under another name, so a listed checkpoint is complete. The
 * journal has all batches after the oldest checkpoint, and begins a file after each checkpoint.
 *
 * The coordinator takes checkpoints, not the commit's thread: by then the watermarks in memory have
 * moved on, and idle batches never reach that thread.
 *
 * Nothing is flushed: table files and closed write-ahead logs are linked, and the newest log is
 * copied. If that log exceeds 1 MiB, the store first begins a new one. Otherwise a quiet job would
 * copy the same large log again and again.
 *
 * @thread any; the job may add and drop meanwhile
 */
#pragma once

#include "base/bytes.h"
#include "base/error.h"
#include "pipeline/state/store.h"

/** These numbers are stored. */
enum checkpoint_cause {
    CHECKPOINT_NONE = 0,
    CHECKPOINT_BEGINNING = 1, /**< nothing before it was kept */
    CHECKPOINT_SCRIPT = 2,    /**< another script follows */
    CHECKPOINT_REGULAR = 3,   /**< time has passed */
    CHECKPOINT_GROWTH = 4     /**< the past has grown by a fraction of `keep_max` */
};

struct checkpoint {
    uint64_t index;   /**< of the batch before it; the first to run from here is index + 1 */
    uint64_t number;  /**< of the store's newest batch; 0: no batch yet, the job is new */
    int64_t time_ms;  /**< of the previous batch; 0: there is no such batch */
    int64_t clock_ms; /**< when it was taken, on the job's steady scale */
    uint64_t script;  /**< the blob of the previous batch's script; 0: not known */
    uint64_t store_id;
    enum checkpoint_cause cause;
};

/** The oldest first. All zero: empty. */
struct checkpoints {
    struct checkpoint *items;
    uint32_t count;
};

/** @param list  out; empty if no past is kept  @return 0, MILL_ECORRUPT, MILL_EIO */
int checkpoints_read(const char *data_path, struct checkpoints *list, struct error *e);
void checkpoints_clear(struct checkpoints *list);
#define OWNED_CHECKPOINTS __attribute__((cleanup(checkpoints_clear))) struct checkpoints

/**
 * Make <to>/store from a checkpoint, by links: a data directory for a fork. With number 0 there may
 * be no store to copy; opening the directory then makes an empty one, with another id.
 * @param memory  out: appended; for recording_restore (job/epoch/recording.h). It may be empty
 * @return 0; MILL_ENOENT: the job has dropped it; MILL_ECORRUPT, MILL_ENOSPC, MILL_EIO
 */
int checkpoint_restore(const char *data_path, uint64_t index, const char *to, struct buffer *memory,
                       struct error *e);

/* --- for past.c --- */

/**
 * Take a checkpoint. It replaces a checkpoint with the same index.
 * @param same an earlier checkpoint to link to, if the store has got no batch since; or NULL
 */
int checkpoint_take(const char *data_path, const struct checkpoint *c, struct store *store,
                    const struct checkpoint *same, struct slice memory, struct error *e);
int checkpoint_remove(const char *data_path, uint64_t index, struct error *e);
/** Remove the received input that only batches before a checkpoint have read. */
int checkpoint_drop_received(const char *data_path, uint64_t index, struct error *e);
/** Remove what a kill has left of a checkpoint that was being made or removed. */
int checkpoints_sweep(const char *data_path, struct error *e);
