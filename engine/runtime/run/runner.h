/*
 * The runner: a job from its start to its end, with one libuv loop on the coordinator's thread. It
 * gives the driver (job/epoch/driver.h) timers and threads, and handles signals.
 *
 *     runner.c             decides what follows an epoch: the next epoch, a wait, or the end
 *     runner_callbacks.c   what the driver, the event loop and the publishing threads call
 *     runner_open.c        opens the runner, runs its loop, closes everything in order
 *     runner_waits.c       commands that wait for the job
 *     script_run.c         the job with its epochs
 *     ending.c             how a job ends
 *     handover.c           another script takes over
 *     loop.c               the event loop
 *     publishing.c         publishes committed rows while epochs run
 *     events.c             the functions of job:on
 *
 * docs/internals/run.md has the details. @thread the coordinator
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>
#include <uv.h>

#include "base/error.h"
#include "cluster/agreement.h"
#include "cluster/cluster.h"
#include "job/epoch/retry/retry_run.h"
#include "job/start/data_folder.h"
#include "job/start/fresh.h"
#include "pipeline/receive/receiver.h"
#include "runtime/control/server.h"
#include "runtime/run/capture.h"
#include "runtime/run/ending.h"
#include "runtime/run/fallback.h"
#include "runtime/run/handover.h"
#include "runtime/run/loop.h"
#include "runtime/run/publishing.h"
#include "runtime/run/script_run.h"
#include "runtime/run/state_call.h"
#include "runtime/run/trials.h"
#include "runtime/run/trouble_notes.h"

struct runner;

enum runner_sync_turn { SYNC_GO_ON, SYNC_WAIT, SYNC_END_JOB };

/** Gives outputs all their current rows, between two epochs (change/sync/sync_run.h). */
struct runner_sync {
    bool is_alone;  /**< the job runs for nothing else, and starts no receiver */
    bool is_wanted; /**< it wants a turn, even if the job is paused */
    bool is_busy; /**< it reads the store: no epoch begins, no state is edited, no script takes over
                   */
    /** @return an enum runner_sync_turn, or an error */
    int (*step)(struct runner_sync *s, struct runner *r, struct error *e);
};

struct runner_options {
    struct job_options job;
    const char *data_folder; /**< NULL: a store in memory */
    enum fresh_mode fresh;
    bool is_supervised; /**< signals after the first change nothing (command/supervised.h) */
    const struct control_method *methods; /**< of the control socket; NULL: there is no socket */
    const struct retry_client
        *retry;               /**< not NULL: only retry dead letters, and start no receiver */
    struct runner_sync *sync; /**< borrowed; or NULL */
    capture_fn on_rows;       /**< if the job captures its rows */
    /** Opens a job that has a cluster (command/cluster_instance.h). */
    int (*open_instance)(struct runner *r, const struct job_options *options, struct error *e);
    /**
     * The script has a fault: begin to reload another one (change/reload/withdrawal.h); or NULL.
     * @return false: there is no other script, and the job ends
     */
    bool (*withdraw)(struct runner *r);
    /** Looks at the script before the job is opened (change/reload/review.h); or NULL. */
    int (*review)(struct runner *r, struct job_options *options, struct error *e);
    void (*on_epoch)(void *context, const struct epoch_report *report);
    void (*on_tick)(void *context); /**< four times a second while the job runs; or NULL */
    void *context;
};

/** A repair that is under way (change/reload/repair/running.h). */
struct runner_repair {
    bool holds;       /**< no epoch begins after the running one, and nothing is published */
    bool is_by_batch; /**< as in the new script's graph; set with `holds` */
    void (*quiet)(struct runner_repair *x);   /**< the job is held now; may be called repeatedly */
    void (*destroy)(struct runner_repair *x); /**< the runner closes */
};

struct runner {
    struct runner_options options;
    struct data_folder data;
    struct recent_records recent; /**< records, for trying out a script */
    struct script_run *now;       /**< the script that runs */
    struct cluster *cluster;      /**< NULL: the job runs alone */
    struct agreement *agreement;  /**< likewise */
    struct handover handover;
    struct reload *reloads; /**< the first runs, others wait (change/reload/reload.c) */
    struct fallback *fallbacks;
    struct fallback *withdrawing; /**< the fallback that is being reloaded; or NULL */
    struct runner_repair *repair; /**< or NULL */
    struct retry_run *retry;      /**< or NULL */
    struct trials trials;
    struct receivers receivers;
    struct publishing publishing;
    struct ending ending;
    struct trouble_notes notes;
    struct control_server *control; /**< NULL: no other program can ask the job */
    struct control_call *backup;    /**< waits for a copy of the data directory; or NULL */
    struct state_call state_call;
    struct advance *advance;   /**< moves a manual clock (observe/inspect/advance.h); else NULL */
    struct survey *survey;     /**< asks other instances (observe/inspect/whole_job.h); or NULL */
    struct overview *overview; /**< likewise */
    /** The first is being read, others wait (observe/inspect/state_page.h). */
    struct state_page *pages;
    uint32_t cluster_status_count; /**< status requests under way (observe/inspect/cluster.h) */

    struct loop loop;
    uv_timer_t tick_timer; /**< on_tick */

    int64_t begun_us;
    int64_t gave_back_us;  /**< when free memory last went back to the system */
    int64_t saves_us;      /**< when the recent records are next written to their file */
    int64_t committed_ms;  /**< time of the last commit, taken before it was reported */
    bool waits_to_begin;   /**< no epoch runs: too many are unpublished, or the job is paused */
    bool lacks_assignment; /**< the cluster is not ready for another epoch */
    bool is_paused;        /**< by runner_pause */
    bool is_batch_due;     /**< an advance lets one epoch run; false again with its commit */
    bool is_stepping;      /**< runner_step: stop after each epoch */
};

static inline bool runner_is_held(const struct runner *r)
{
    return r->repair != NULL && r->repair->holds && !r->ending.stop_wanted &&
           !ending_has_fault(&r->ending);
}

static inline bool runner_wants_sync(const struct runner *r)
{
    return r->options.sync != NULL && r->options.sync->is_wanted;
}

static inline bool runner_is_syncing(const struct runner *r)
{
    return r->options.sync != NULL && r->options.sync->is_busy;
}

static inline bool runner_is_ending(const struct runner *r)
{
    return r->ending.stop_wanted || r->ending.end != RUNNER_RUNS || r->ending.next != RUNNER_RUNS;
}

/** Open everything and check it against the store. @return 0, or why the job cannot run (see
 * error_exit_code). runner_close is needed in any case */
int runner_open(struct runner *r, const struct runner_options *options, struct error *e);
/** Run the job until it ends. @return 0, or the error that ended it */
int runner_run(struct runner *r, struct error *e);
/**
 * Let another script take over at the end of the running epoch. It was prepared with
 * runner_callbacks (runtime/run/script_run.h), and belongs to the runner from now on.
 * @param ended  called with the outcome, unless this function fails
 * @return 0; MILL_EREFUSED: another handover is under way, or the job is ending. Then the caller
 * keeps `next`
 */
int runner_handover(struct runner *r, struct script_run *next, handover_fn ended, void *context,
                    struct error *e);
/** The callbacks that this runner gives to its driver. */
struct driver_callbacks runner_callbacks(struct runner *r);
/** End the job with the running epoch, as the first signal does. Further calls do nothing. */
void runner_stop(struct runner *r);
/** Begin no epoch after the running one, until this is called with false. The first epoch of a
 *  script that takes over runs all the same, and so does the last one before a stop. */
void runner_pause(struct runner *r, bool is_paused);
/** If the job waits between epochs, begin the next epoch if that is allowed now. */
void runner_go_on(struct runner *r);
/** If a command waits for the running epoch, have it end soon (driver_hurry). Call this when a
 *  command may have begun to wait. */
void runner_hurry(struct runner *r);
/** Call this when runner_is_held may have changed. */
void runner_update_hold(struct runner *r);
/** Run exactly one epoch (if the job captures its rows). */
int runner_step(struct runner *r, struct error *e);
/** After the last step: report what the end of a run reports. @return as runner_run */
int runner_conclude(struct runner *r, struct error *e);
void runner_close(struct runner *r);
