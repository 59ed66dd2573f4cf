/*
 * The end of an epoch: its outputs prepare their rows, then one store batch writes all its changes.
 * Both may take long, so they run in the background. Meanwhile the coordinator does not
 * touch struct commit, and the commit does not touch the hosts unless they are idle (results.h).
 *
 *     collect ─► prepare ─► sum up ─► write ─► done
 *                                       ├──► not done ──────────► the epoch runs again
 *                                       └──► unknown ─► ask ─► done, not done, or still unknown
 *
 * The batch is written completely or not at all. If the disk was full, only opening the store again
 * shows whether it was written.
 *
 * The background thread is not a worker, because a worker would only wait for the syncs.
 *
 * An epoch is *unstored* if it read nothing, changed no state, and has rows only for standard
 * output. It takes effect in memory only, so a job without input does not write to the disk. Time
 * advances, and the next epoch has the same number. A crash loses only what it would have printed,
 * and some silence (silence.h).
 */
#pragma once

#include "job/epoch/commit_record.h"
#include "job/epoch/epoch.h"
#include "job/epoch/error_ratio.h"
#include "job/epoch/pool.h"
#include "job/epoch/recording.h"
#include "job/epoch/rejects.h"
#include "job/epoch/results.h"
#include "job/epoch/retry/misfits.h"
#include "job/epoch/retry/retry.h"
#include "job/epoch/silence.h"
#include "job/epoch/skips.h"
#include "job/epoch/stored_clock.h"
#include "job/epoch/time_notes.h"
#include "job/epoch/times.h"
#include "job/past/script.h"
#include "job/start/job.h"
#include "pipeline/state/delta.h"

struct commit;

/** What makes an epoch final: the local store, or a transaction (cluster/kafka_committer.h). */
struct committer {
    /**
     * Commit the batch with the epoch's changes, which lacks its record. Sets c->error unless the
     * result is COMMIT_DONE. With MILL_EDOWN, the epoch is dropped and does not run again. @thread
     * any
     */
    enum commit_result (*write)(struct commit *c, struct store_batch *batch);
    /** As commit_ask. Called only if the result is unknown. */
    int (*ask)(struct commit *c, uint64_t epoch, struct error *e);
};

extern const struct committer commit_locally;

/** The totals of an epoch that its epoch_record does not have. */
struct commit_totals {
    uint64_t bytes;        /**< read */
    uint64_t errors;       /**< dead letters and skips */
    uint64_t rerun_errors; /**< of these. They do not stop the job: the rows may yet return */
    uint64_t late;         /**< times that a record was late for an operator */
    uint64_t rows;         /**< of all outputs */
    uint64_t keys;         /**< with state, that operators have visited */
    uint64_t dead_bytes;   /**< of dead letters */
};

/** The batch that a fork runs (recorded.h). All fields are borrowed until the epoch has ended. */
struct recorded {
    const struct past_batch *batch;   /**< NULL: the job is not a fork's */
    const struct past_script *script; /**< that ran the batch */
    const char *blobs;                /**< a data directory with the blobs that the batch names */
};

struct commit {
    struct job *job;   /**< borrowed */
    struct pool *pool; /**< borrowed */

    /* What the batch contains besides rows. */
    struct delta delta;
    struct times times;
    struct time_notes time_notes;
    struct silence silence;
    struct job_clock clock;
    struct stored_clock stored_clock;
    struct exchange *exchange; /**< NULL: the job runs alone */
    struct skips skips;
    struct rejects rejects;
    struct error_ratio ratio;

    /* Of the running epoch. */
    struct host_epoch of; /**< as the workers get it */
    struct results results;
    struct recording recording;
    struct recorded recorded;
    struct retry retry;
    struct misfits misfits;
    struct buffer manifests[GRAPH_OUTPUTS_MAX];     /**< by output; empty: nothing to publish */
    struct rows_outlet *outlets[GRAPH_OUTPUTS_MAX]; /**< by output; most are NULL */
    struct epoch_record record;
    struct commit_totals totals;
    bool has_sequel;           /**< an advance of a manual clock runs another epoch next */
    bool is_unstored;          /**< the epoch takes effect in memory only */
    enum commit_result result; /**< COMMIT_UNKNOWN: ask before the epoch runs again */
    struct error error;        /**< of the background work; code 0: no error */
};

/** Load the state from which epochs continue. The job is open. @return 0, MILL_ECORRUPT, MILL_EIO
 */
int commit_open(struct commit *c, struct job *job, struct pool *pool, struct error *e);
void commit_close(struct commit *c);

/** Begin a run of an epoch, and discard what an earlier run has left.
 *  @return 0, MILL_ENOSPC, MILL_EIO */
int commit_begin(struct commit *c, const struct epoch *epoch, struct error *e);
/**
 * Make the workers begin the run with their next tasks. Call after commit_begin, with no task out.
 */
void commit_start_workers(struct commit *c);
/** Return what workers must know of an epoch, except for skips, watermarks, outlets and trials. */
struct host_epoch commit_describe(const struct commit *c, const struct epoch *epoch);
/** Replace the outlets of all outputs by those of an epoch. */
void commit_open_outlets(const struct commit *c, uint64_t epoch, struct rows_outlet **outlets);
/** An element ran past its deadline: the next run of the epoch leaves it out, also after a restart.
 *  @return 0, MILL_ENOSPC, MILL_EIO */
int commit_leave_out(struct commit *c, const struct epoch *epoch, const struct host_skip *expired,
                     struct error *e);

/** The workers have finished the epoch: take their results. No task is out. */
void commit_collect(struct commit *c);
/** Open a reader of all workers' rows of an output, in order. Call after commit_collect. */
void commit_open_rows(const struct commit *c, uint32_t output, struct rows_reader *reader);

/** Prepare sources and outputs. Afterwards c->error says whether that failed. @thread any */
void commit_prepare(struct commit *c, const struct epoch *epoch);
/** Set the record and the totals. @return 0, or MILL_EFAILED: a script on probation does worse than
 *  the previous one */
int commit_sum_up(struct commit *c, const struct epoch *epoch, const struct range_list *ranges,
                  struct error *e);
/** Write the batch. Afterwards c->result and c->error have the outcome. @thread any */
void commit_write(struct commit *c, const struct epoch *epoch);

/** If the outcome of the write is unknown, find it out and set c->result.
 *  @return 0, or why that is not possible yet */
int commit_ask(struct commit *c, uint64_t epoch, struct error *e);

/** For an epoch that read no input: whether it also has nothing to store or publish. */
bool commit_is_needless(struct commit *c, const struct epoch *epoch);
/** End a needless epoch as an unstored one without rows. */
void commit_skip(struct commit *c);

/** The epoch is committed: make its state current, and queue its rows for publishing.
 *  @return 0, or MILL_EFAILED: too many records failed; the job should end when all is published */
int commit_done(struct commit *c, struct error *e);
