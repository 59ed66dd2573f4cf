/*
 * What the runner's own files offer to each other. No other file includes this header.
 */
#pragma once

#include <stdbool.h>

#include "base/error.h"
#include "runtime/run/ending.h"

struct runner;

/** End the job with an error, even if the script is on probation. @param context  the runner */
void runner_fail_job(void *context, const struct error *e);
/** Go back to the previous script if this script is on probation; otherwise end the job. */
void runner_fail_script(void *context, const struct error *e);
/** Like runner_fail_script, but first try to withdraw the script. Errors of the disk withdraw no
 *  script, because another script would fail too. */
void runner_fail_epoch(void *context, const struct error *e);
/** The driver has a fault: try to reload an earlier script.
 *  @return whether the job waits for that script, instead of ending */
bool runner_withdraw(struct runner *r);
/** The script that took over has failed: continue with the previous script, once no task runs. */
void runner_go_back(struct runner *r);

/** Begin the next epoch, or wait until it may begin. */
void runner_begin_next_epoch(struct runner *r);
/** After an epoch: handle a fault or a stop, or go on to the next epoch. */
void runner_after_epoch(struct runner *r);
/** Begin to end the job. At the end of the input, a receiver's failure becomes the job's fault. */
void runner_finish(struct runner *r, enum runner_end end);

/** Whether a handover or a repair waits for the running epoch to end. */
bool runner_is_awaited(const struct runner *r);
/** Call this after the driver has run: the receivers may have room for more input. */
void runner_update_receivers(struct runner *r);
/** Set lacks_assignment by the state of the cluster. @return false: the script has failed */
bool runner_poll_cluster(struct runner *r);
/** Tell the stages what to do if a server is down. An epoch that waits for a server must not delay
 *  a stop, another script, or a rebalance. */
void runner_set_on_down(struct runner *r);
/** Serve a waiting export or edit of state. @return false: the job has failed */
bool runner_serve_state_call(struct runner *r);
/** A control_explain_fn, whose context is the runner. */
const char *runner_explain_wait(void *runner, const char *method);
