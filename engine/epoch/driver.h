/*
 * Driving epochs: this decides what happens next, the other files of the folder do it. One epoch
 * follows the other; each is a transaction:
 *
 *     driver_begin ─► poll, plan ─► blocks ─► stages ─► prepare ─► commit ─► around.committed
 *                                    ▲──── runs again ───┴──────────┘
 *
 * A driver has no loop, no threads of its own but the workers', and no clock but the one that it is
 * given. It asks its surroundings for these (struct driver_callbacks), and they tell it what
 * happened:
 *
 *     the runner's loop      run/runner.c
 *     a test, step by step   tests/engine/epoch_world.h
 *
 * Between two epochs the surroundings decide: they begin the next one, or close the driver and open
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
enum driver_end {
    DRIVER_FINISHED, /**< the input has ended, and all of it is committed */
    DRIVER_LOST,     /**< its transaction has failed: driver_reassign comes before the next epoch */
    DRIVER_DROPPED   /**< driver_stop; or drive.fault. What ran leaves no trace */
};

/** What a driver needs of its surroundings. Each function may call the driver before it returns,
 * but not close it. */
struct driver_callbacks {
    void *context;
    /** Call driver_work on another thread, or now; then driver_worked on the coordinator's. */
    void (*run_in_background)(void *context);
    /** Call driver_wake at this time of the clock's elapsed time; forget the time of before. */
    void (*wake_at)(void *context, int64_t at_us);
    /** Worker threads have done something: call driver_on soon. NULL: the workers have no threads,
     * and pool_work is to be called. @thread any */
    void (*notify)(void *context);
    /** The epoch is about to be committed: what receivers have of its input must be in their logs.
     */
    void (*save_input)(void *context);
    /** The epoch is committed. driver_begin may be called, unless drive.fault is set. */
    void (*committed)(void *context, const struct epoch_report *report);
    /** No epoch runs any more. */
    void (*idle)(void *context, enum driver_end why);
    /** The job cannot go on. */
    void (*failed)(void *context, const struct error *e);
};

struct driver {
    struct driver_callbacks callbacks;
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
    uint64_t assignment;   /**< that it has asked for last; cluster/cluster.h sets it */
    int64_t once_clock_ms; /**< --once: the clock at the start, which stands still */

    /* The running epoch. */
    struct epoch epoch;
    struct rerun rerun;
    bool is_in_background; /**< preparing or committing runs */
    bool was_held; /**< since the last commit the sources had to wait, so they were not idle; the
                        surroundings set it, too */
    bool stop_wanted;
    bool is_over;       /**< no epoch runs; workers may still end their tasks */
    struct error fault; /**< code not 0: what is committed is to be published, then the job fails */
};

/** Start the workers. The job is open, or only prepared (job_prepare), and is borrowed.
 *  @return 0, or why not. driver_close is needed in any case. @thread any */
int driver_prepare(struct driver *d, struct job *job, const struct clock *clock,
                   const struct driver_callbacks *callbacks, struct error *e);
/** The job is open: load what epochs go on from. @param before  the driver whose epochs it
 *  continues; or NULL */
int driver_take_over(struct driver *d, const struct driver *before, struct error *e);
/** In a cluster, between epochs: forget what is not committed, and go on from what the store has of
 *  the share's shards. */
int driver_reassign(struct driver *d, struct error *e);
/** driver_work does not run. */
void driver_close(struct driver *d);

/** Begin the next epoch; driver_on does the rest. @return 1; 0: there is nothing to do any more; or
 *  why it cannot begin */
int driver_begin(struct driver *d, struct error *e);
/** Do all that can be done now: tasks are done, or there may be new input. */
void driver_on(struct driver *d);
/** What around.run_in_background wants. @thread any; meanwhile the coordinator may call all
 * functions but driver_begin and driver_close */
void driver_work(struct driver *d);
void driver_worked(struct driver *d);
/** The time of around.wake_at has come. */
void driver_wake(struct driver *d);
/** End the job with the running epoch; with --once: drop it. */
void driver_stop(struct driver *d);
/** Nothing of the running epoch counts any more: the job has failed elsewhere. */
void driver_drop(struct driver *d);
