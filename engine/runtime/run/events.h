/*
 * The functions of job:on, which are called on a job's events.
 *
 * A handler runs between two steps of the coordinator, in a Lua state of its own (the control
 * state), for LIMIT_HANDLER_MS at most: then it is stopped, and not called again. An error in a
 * handler is a warning. @thread the coordinator
 */
#pragma once

#include "job/epoch/driver.h"

struct events {
    const struct job *job;            /**< borrowed */
    struct batch_caller caller;       /**< of the control state */
    bool is_over[LIMIT_HANDLERS_MAX]; /**< by handler: whether it was stopped */
    int64_t now_ms;                   /**< the job's clock, for the handlers that run next */
};

/** The job is open. */
void events_open(struct events *x, const struct job *job);
/**
 * Run the script for the handlers now: a file that it reads may have changed by the time the job
 * ends.
 * @return 0, MILL_ESCRIPT, MILL_ENOMEM
 */
int events_prepare(struct events *x, struct error *e);
/** `x` may be all zero, if it was never opened. */
void events_close(struct events *x);

/** Call the handlers for an epoch that begins. */
void events_started(struct events *x, const struct epoch *epoch);
/** Call the handlers for a committed epoch. @param rejects the epoch's rejected records */
void events_completed(struct events *x, const struct epoch_report *report,
                      const struct reasons *rejects);
/**
 * Call the handlers for the end of the job.
 * @param reason  "finished", "stopped" or "failed"
 * @param e  why it failed; or NULL
 */
void events_ended(struct events *x, const struct epoch_last *last, const char *reason,
                  const struct error *e);
