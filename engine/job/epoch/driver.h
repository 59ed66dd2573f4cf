/*
 * The driver runs one epoch after the other. Its files decide what happens next; the other files
 * of this folder do the work. Each epoch is a transaction, and epoch.h has its phases.
 *
 *     driver_open.c    opens and closes a driver
 *     driver_begin.c   plans an epoch and starts it
 *     driver_input.c   hands the input to the workers until the epoch is cut
 *     driver_loop.c    takes finished tasks, and moves the epoch through its phases to the commit
 *     driver_abort.c   ends a run of an epoch that cannot be committed
 *     driver.c         the invariants, and the calls that are allowed in any status
 *
 * The driver's status says what it is doing with the current epoch:
 *
 *     CLOSED ─driver_prepare─► OPENING ─driver_take_over─┐
 *        ┌───────────────────────────────────────────────┘
 *        ▼                                deadline, cut file,              the disk
 *      IDLE ───driver_begin───► RUNNING ───or failed write───► ABANDONED ──is full──► WAITS_
 *        ▲ ◄────committed──────    ▲    ◄───no task is out────    │     ◄driver_wake─ FOR_SPACE
 *        └─────────────────────────┼──the failed write took effect┘
 *                             driver_begin
 *                                  │
 *                                ENDED ◄── from any status: driver_drop, a failure, enum driver_end
 *
 * Six smaller states change independently of the status:
 *
 *     driver.background   NONE ─► PREPARING ─► NONE ─► COMMITTING ─► NONE, in each run of an epoch
 *     driver.goal         CONTINUE ─driver_stop─► STOP
 *     driver.sources      READ ─driver_hold_sources─► HELD ─commit─► READ
 *     ahead.state         whether the workers fill the next epoch during a commit: ahead.h
 *     epoch.run           FIRST_RUN ─abandoned─► REPLAY
 *     epoch.kind          REGULAR ─► END_OF_INPUT (back, if a replay gets less), or BEFORE_STOP
 *
 * A driver has no event loop, no threads except the workers, and only the clock that it is given.
 * Its caller provides these through struct driver_callbacks. The runner (runtime/run/runner.h) does
 * so with an event loop; tests/engine/epoch_world.h does so step by step. Between two epochs the
 * caller may begin the next one, or close the driver and open another one on the same data
 * directory.
 *
 * docs/internals/epoch.md explains the protocol. @thread the coordinator
 */
#pragma once

#include "base/clock.h"
#include "job/epoch/ahead.h"
#include "job/epoch/commit.h"
#include "job/epoch/epoch.h"
#include "job/epoch/input.h"
#include "job/epoch/pool.h"
#include "job/epoch/rerun.h"
#include "job/epoch/stages.h"
#include "job/epoch/timing.h"
#include "job/start/job.h"

enum driver_status {
    /** All zero: before driver_prepare, and after driver_close. */
    DRIVER_CLOSED,
    /** The workers exist, but the driver has loaded nothing from the store. */
    DRIVER_OPENING,
    /** Between epochs. The previous epoch, if any, is committed. */
    DRIVER_IDLE,
    /** An epoch goes through its phases. */
    DRIVER_RUNNING,
    /** This run of the epoch will not be committed (rerun.h). The epoch runs again as soon as the
     *  workers have returned all tasks. */
    DRIVER_ABANDONED,
    /** Abandoned because the disk is full. Nothing runs until driver_wake. */
    DRIVER_WAITS_FOR_SPACE,
    /** No epoch runs, and the caller has been told why or has dropped the epoch itself. Workers may
     *  still return tasks, which are discarded. A commit that has begun still completes. */
    DRIVER_ENDED
};

/** What driver_work does. Until driver_worked, the coordinator must not use the job's sources and
 *  outputs, the workers' hosts or struct commit. Workers that fill ahead use their hosts, and of
 *  struct commit only the atomic counter of dead letters. */
enum driver_background {
    DRIVER_BACKGROUND_NONE,
    DRIVER_BACKGROUND_PREPARING, /**< commit_prepare */
    DRIVER_BACKGROUND_COMMITTING /**< commit_write */
};

enum driver_goal {
    DRIVER_GOAL_CONTINUE, /**< run epochs until the input ends */
    DRIVER_GOAL_STOP      /**< read no more input. Any further epoch only publishes hidden rows */
};

/** What happened to the sources since the last commit. It decides whether a silent source is idle,
 *  which lets the clock move its watermark. */
enum driver_sources {
    DRIVER_SOURCES_READ, /**< the sources could be read all the time */
    DRIVER_SOURCES_HELD  /**< the sources had to wait, so silence means nothing */
};

/** Why the driver has gone to DRIVER_ENDED without a failure. */
enum driver_end {
    DRIVER_FINISHED, /**< the input has ended, and all of it is committed */
    DRIVER_LOST,     /**< the transaction failed; call driver_reassign before the next epoch */
    /** A stage waited for a server (pipeline/stage/server.h); the input is read again. */
    DRIVER_GAVE_WAY,
    DRIVER_DROPPED /**< by driver_stop or driver.fault; the epoch leaves no trace */
};

/** The summary of a committed epoch. */
struct epoch_report {
    uint64_t epoch;
    int64_t time_ms;
    uint64_t records; /**< read in the epoch */
    struct commit_totals sum;
    int64_t processing_us;  /**< from the epoch's cut to its commit; with --once, from its start */
    int64_t scheduling_us;  /**< from when the epoch should have begun to when it did */
    uint64_t total_records; /**< since the start */
};

/** What a driver needs from its caller. Each function may call the driver before it returns, but
 *  must not close it. */
struct driver_callbacks {
    void *context;
    /** Call driver_work, on another thread or at once. Then call driver_worked on the coordinator's
     *  thread. */
    void (*run_in_background)(void *context);
    /** Call driver_wake when the clock's elapsed time reaches this. Replaces an earlier request. */
    void (*wake_at)(void *context, int64_t at_us);
    /** A worker has finished a task: call driver_on soon. NULL: the workers have no threads, and
     *  the caller calls pool_work. @thread any */
    void (*notify)(void *context);
    /** The epoch is about to be committed: receivers must write its input to their logs. */
    void (*save_input)(void *context);
    /**
     * The workers have finished the epoch. @return whether the next one will probably begin right
     * after the commit. The function must not change the driver. NULL: never
     */
    bool (*may_fill_ahead)(void *context);
    /** The epoch is committed. driver_begin may be called, unless driver.fault is set. */
    void (*committed)(void *context, const struct epoch_report *report);
    /** The epoch has ended without a commit. */
    void (*idle)(void *context, enum driver_end why);
    /** The job cannot continue. */
    void (*failed)(void *context, const struct error *e);
};

struct driver {
    enum driver_status status;
    enum driver_background background;
    enum driver_goal goal;
    enum driver_sources sources;

    struct driver_callbacks callbacks;
    struct job *job; /**< borrowed */
    struct clock clock;
    struct pool pool;
    struct input input;
    struct stages stages;
    struct commit commit;
    struct ahead ahead;
    struct timing timing;
    struct job_clock_news news; /**< jumps of the machine's clock; the next epoch logs them */
    struct epoch_last last;
    int64_t manual_ms; /**< the time of a manual clock; later epochs have later times */
    uint64_t epochs_run;
    uint64_t total_records;
    uint64_t assignment; /**< the last assignment of shards requested; cluster/cluster.h sets it */

    /* The running epoch. */
    struct epoch epoch;
    struct rerun rerun;
    struct error fault; /**< code not 0: publish what is committed, then fail the job */
};

/** Start the workers. The job is borrowed; it is open, or only prepared (job_prepare).
 *  @return 0 or an error. driver_close is needed in any case. @thread any */
int driver_prepare(struct driver *d, struct job *job, const struct clock *clock,
                   const struct driver_callbacks *callbacks, struct error *e);
/** Load the state from which epochs continue. The job is open.
 *  @param before  the driver of the previous script; or NULL */
int driver_take_over(struct driver *d, const struct driver *before, struct error *e);
/** In a cluster, between epochs: discard what is not committed, and load the stored state of the
 *  instance's current shards. */
int driver_reassign(struct driver *d, struct error *e);
/** Before driver_reassign: continue after the last epochs that changed these shards on any
 *  instance, because keys of the store contain epoch numbers and deadlines.
 *  @param epochs  by shard */
int driver_follow_shards(struct driver *d, uint32_t shards, const struct epoch_last *epochs,
                         struct error *e);
/** Nothing may run in the background. */
void driver_close(struct driver *d);

/** Begin the next epoch; driver_on does the rest. @return 1; 0: nothing is left to do; or an error
 */
int driver_begin(struct driver *d, struct error *e);
/** Do all that can be done without waiting. Call it when tasks are done or input has arrived. */
void driver_on(struct driver *d);
/** The work of callbacks.run_in_background. @thread any; meanwhile the coordinator may call
 *  driver_on, driver_wake, driver_stop and driver_drop */
void driver_work(struct driver *d);
void driver_worked(struct driver *d);
/** The time of callbacks.wake_at has come, or the caller wants the epoch cut early. */
void driver_wake(struct driver *d);
/** Tell the driver whether a command waits for the running epoch to end (timing_hurry). */
void driver_hurry(struct driver *d, bool is_wanted);
/**
 * Make the running epoch the last one. With --once, drop the epoch unless it is being committed. It
 * is also dropped if a stage's server is down, or has not answered after some seconds.
 */
void driver_stop(struct driver *d);
/** Discard the running epoch, because the job has failed elsewhere. */
void driver_drop(struct driver *d);

/** The next epoch has to wait, so the sources do not count as idle meanwhile. What was filled ahead
 *  is discarded. */
void driver_hold_sources(struct driver *d);
/**
 * Discard what was filled ahead.
 * @return false: discarded tasks are still out; try again after the next driver_on
 */
bool driver_discard_ahead(struct driver *d);

static inline bool driver_is_in_background(const struct driver *d)
{
    return d->background != DRIVER_BACKGROUND_NONE;
}

static inline bool driver_is_between_epochs(const struct driver *d)
{
    return (d->status == DRIVER_IDLE || d->status == DRIVER_ENDED) && !driver_is_in_background(d);
}

/** After some failures, only a restart can find out whether the epoch was committed. While a commit
 *  is being written, only the writing thread may read its result. */
static inline bool driver_is_commit_unknown(const struct driver *d)
{
    return !driver_is_in_background(d) && d->commit.result == COMMIT_UNKNOWN;
}

/* --- for the driver's own files --- */

static inline bool driver_is_abandoned(const struct driver *d)
{
    return d->status == DRIVER_ABANDONED || d->status == DRIVER_WAITS_FOR_SPACE;
}

static inline bool driver_has_epoch(const struct driver *d)
{
    return d->status == DRIVER_RUNNING || driver_is_abandoned(d);
}

/** A callback or the coordinator may drop a running epoch at any time. */
static inline bool driver_is_running_or_ended(const struct driver *d)
{
    return d->status == DRIVER_RUNNING || d->status == DRIVER_ENDED;
}

/** Assert the invariants that hold whenever the driver's caller has control. */
void driver_check_states(const struct driver *d);
