/*
 * Driving epochs: this decides what happens next, the other files of the folder do it. One epoch
 * follows the other; each is a transaction:
 *
 *     drive_begin ─► poll, plan ─► blocks ─► stages ─► prepare ─► commit ─► around.committed
 *                                    ▲──── runs again ───┴──────────┘
 *
 * A drive has no loop, no threads of its own but the workers', and no clock but the one that it is
 * given. It asks its surroundings for these (struct drive_around), and they tell it what happened:
 *
 *     the runner's loop      run/runner.c
 *     a test, step by step   tests/engine/epoch_world.h
 *
 * Between two epochs the surroundings decide: they begin the next one, or close the drive and open
 * another one on the same data folder.
 *
 * docs/internals/epoch.md explains the protocol. @thread the coordinator
 */
#pragma once

#include "base/clock.h"
#include "epoch/commit.h"
#include "epoch/epoch.h"
#include "epoch/input.h"
#include "epoch/pool.h"
#include "epoch/rerun.h"
#include "epoch/stages.h"
#include "epoch/timing.h"
#include "start/job.h"

/** What an epoch was. */
struct epoch_report {
    uint64_t epoch;
    int64_t time_ms;
    uint64_t records; /**< read in the epoch */
    struct commit_totals sum;
    int64_t processing_us;  /**< from when the epoch was cut to its commit; of --once: all of it */
    int64_t scheduling_us;  /**< from when the epoch should have begun to when it did */
    uint64_t total_records; /**< since the start */
};

/** Why no epoch runs any more. */
enum drive_end {
    DRIVE_FINISHED, /**< the input has ended, and all of it is committed */
    DRIVE_LOST,     /**< its transaction has failed: drive_reassign comes before the next epoch */
    DRIVE_DROPPED   /**< drive_stop; or drive.fault. What ran leaves no trace */
};

/** What a drive needs of its surroundings. Each function may call the drive before it returns, but
 *  not close it. */
struct drive_around {
    void *context;
    /** Call drive_work on another thread, or now; then drive_worked on the coordinator's. */
    void (*run_aside)(void *context);
    /** Call drive_wake at this time of the clock's elapsed time; forget the time of before. */
    void (*wake_at)(void *context, int64_t at_us);
    /** Worker threads have done something: call drive_on soon. NULL: the workers have no threads,
     * and pool_work is to be called. @thread any */
    void (*notify)(void *context);
    /** The epoch is about to be committed: what receivers have of its input must be in their logs.
     */
    void (*save_input)(void *context);
    /** The epoch is committed. drive_begin may be called, unless drive.fault is set. */
    void (*committed)(void *context, const struct epoch_report *report);
    /** No epoch runs any more. */
    void (*idle)(void *context, enum drive_end why);
    /** The job cannot go on. */
    void (*failed)(void *context, const struct error *e);
};

struct drive {
    struct drive_around around;
    struct job *job; /**< borrowed */
    struct clock clock;
    struct pool pool;
    struct input input;
    struct stages stages;
    struct commit commit;
    struct timing timing;
    struct epoch_last last;
    uint64_t epochs_run;
    uint64_t total_records;
    uint64_t turn;         /**< that it has asked for last; cluster/cluster.h sets it */
    int64_t once_clock_ms; /**< --once: the clock at the start, which stands still */

    /* The running epoch. */
    struct epoch epoch;
    struct rerun rerun;
    bool is_aside; /**< preparing or committing runs */
    bool was_held; /**< since the last commit the sources had to wait, so they were not idle; the
                        surroundings set it, too */
    bool stop_wanted;
    bool is_over;       /**< no epoch runs; workers may still end their tasks */
    struct error fault; /**< code not 0: what is committed is to be published, then the job fails */
};

/** Start the workers. The job is open, or only prepared (job_prepare), and is borrowed.
 *  @return 0, or why not. drive_close is needed in any case. @thread any */
int drive_prepare(struct drive *d, struct job *job, const struct clock *clock,
                  const struct drive_around *around, struct error *e);
/** The job is open: load what epochs go on from. @param before  the drive whose epochs it
 *  continues; or NULL */
int drive_take_over(struct drive *d, const struct drive *before, struct error *e);
/** In a cluster, between epochs: forget what is not committed, and go on from what the store has of
 *  the share's shards. */
int drive_reassign(struct drive *d, struct error *e);
/** drive_work does not run. */
void drive_close(struct drive *d);

/** Begin the next epoch; drive_on does the rest. @return 1; 0: there is nothing to do any more; or
 *  why it cannot begin */
int drive_begin(struct drive *d, struct error *e);
/** Do all that can be done now: tasks are done, or there may be new input. */
void drive_on(struct drive *d);
/** What around.run_aside wants. @thread any; meanwhile the coordinator may call all functions but
 *  drive_begin and drive_close */
void drive_work(struct drive *d);
void drive_worked(struct drive *d);
/** The time of around.wake_at has come. */
void drive_wake(struct drive *d);
/** End the job with the running epoch; with --once: drop it. */
void drive_stop(struct drive *d);
/** Nothing of the running epoch counts any more: the job has failed elsewhere. */
void drive_drop(struct drive *d);
