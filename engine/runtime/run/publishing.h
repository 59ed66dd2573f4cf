/*
 * Publishing while epochs run. This starts the publisher's threads when they have work
 * (publishing_thread.h), lets lanes rest after a failure (publishing_failure.h), and says when no
 * epoch may begin:
 *
 *   - a target has not answered yet. If the data directory has reached it before, only its first
 *     attempt is waited for, and that for some seconds
 *   - a backlog is full
 *   - LIMIT_UNPUBLISHED_EPOCHS epochs wait for an output without a backlog, such as standard output
 *   - as many epochs wait for a working output, and the job takes its input as fast as it can
 *     (--once, the virtual clock): to go on would only fill the disk
 *
 * The next commit usually records what was published. While a backlog drains or pauses the job,
 * that commit may come late or never. So publishing also writes to the store itself, between
 * commits.
 *
 * Owner: the coordinator.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>
#include <uv.h>

#include "base/error.h"
#include "job/start/job.h"
#include "runtime/run/publishing_thread.h"

struct publishing {
    struct job *job; /**< borrowed */
    void *context;
    void (*published)(void *context); /**< a round has ended, or time has passed */
    void (*failed)(void *context, const struct error *e); /**< publishing gave up */
    bool (*may_write)(void *context); /**< the store is open, and no commit is under way */
    const bool *is_awaited;           /**< no epoch runs, because the next one waits to begin */
    uv_loop_t *loop;

    uv_timer_t timer;
    uv_async_t ended;
    struct publishing_thread **threads; /**< by number; NULL until it is needed */
    uint32_t thread_count;
    uint32_t running_count;
    int64_t synced_us;     /**< when publishing last wrote to the store by itself */
    int64_t stop_us;       /**< when a stop was requested; 0: no stop */
    bool is_yielding;      /**< no round begins: another script takes over */
    bool pauses_functions; /**< no function is called again: another script waits */
    bool is_over;          /**< no round begins any more; running rounds end by themselves */
    bool is_held;          /**< no rows go out: the script is on probation */
    bool is_patient;       /**< failures do not end the job */
    bool is_draining;      /**< no epoch follows */
    bool lacks_space;      /**< publishing's write failed; only an epoch reopens the store */
    bool has_failed;       /**< `failed` was called */
    bool said_waiting;
    struct error error; /**< of the store; the timer reports it */
};

/**
 * Initialise `p`, whose fields up to `loop` are set. Call publishing_start when the job is open.
 */
void publishing_init(struct publishing *p);
/** No round may run. Call it before the loop is closed. */
void publishing_close(struct publishing *p);
/** Start every round that has work. */
void publishing_start(struct publishing *p);

/**
 * Whether a remote target must still accept the script before an epoch may begin. publishing_start
 * connects.
 */
bool publishing_is_connecting(const struct publishing *p);
/** Whether publishing_is_connecting, and the target was down at the last attempt. */
bool publishing_cannot_connect(const struct publishing *p);
/** Whether so much waits that no epoch may begin. */
bool publishing_holds_input(const struct publishing *p, uint64_t last_epoch);
/** Whether a full backlog is what holds the input. */
bool publishing_is_full(const struct publishing *p);
/** Warn of outputs that are behind or full, once until they have caught up. */
void publishing_say_behind(struct publishing *p, uint64_t last_epoch);
/** Count the epochs from the oldest unpublished epoch up to last_epoch; 0: no epoch waits. Where an
 *  output goes on past rows that wait, only the epochs with such rows count. */
uint64_t publishing_behind(struct publishing *p, uint64_t last_epoch);

/** The wait clock has skipped `us`: shorten the waits of lanes that have failed. */
void publishing_skip(struct publishing *p, int64_t us);
/** Whether a round runs that began after since_us, or a retry is between two of its rounds. */
bool publishing_is_trying(const struct publishing *p, int64_t since_us);

enum publishing_yield {
    PUBLISHING_IDLE,
    PUBLISHING_SOON, /**< ask again after `published` */
    PUBLISHING_LATER /**< a function takes long: run an epoch, and ask again */
};
/** Another script wants to take over: begin nothing, and interrupt targets that hang. */
enum publishing_yield publishing_yield(struct publishing *p);
/** End publishing_yield: no script wants to take over any more. */
void publishing_resume(struct publishing *p);
/**
 * Publish the rows of `job` from now on. If the job changes, no round may run.
 * @param is_held publish nothing until this is called again
 */
void publishing_follow(struct publishing *p, struct job *job, bool is_held);

/** The job is to stop: targets that are down get one more attempt. */
void publishing_hurry(struct publishing *p);
/** Whether rows wait only for targets that have failed the last attempt of publishing_hurry. */
bool publishing_is_hopeless(const struct publishing *p);
/** No epoch follows: publish the rest. Logs once how many rows wait for outputs that are down. */
void publishing_drain(struct publishing *p);
/** The job ends. Rounds that run go on while they have rows and their target takes them. */
void publishing_end(struct publishing *p);
/**
 * Write the marks, so that the next start publishes nothing twice (a clean stop). No round may run.
 */
int publishing_sync(struct publishing *p, struct error *e);
