/*
 * Runs the syncs of a job: those that are due, and those that a command asks for
 * (docs/internals/sync.md). Between two epochs, for one output at a time:
 *
 *     plan ─► read the current rows, in the background ─► commit them as a batch of their own
 *
 * The job goes on then, and the output's lane compares and corrects the target
 * (pipeline/output/sync/sync_send.h). A command is answered when its lanes have done so.
 *
 * The answer is a list with a map for each output: {label, target}, and then `skipped` or `failed`
 * with a reason, or `batch` and `report`, the report's path in the data directory. Progress is a
 * text for the user.
 *
 * @thread the coordinator
 */
#pragma once

#include "change/sync/sync_plan.h"
#include "runtime/run/runner.h"

struct sync_client {
    struct sync_wish wish;
    struct slice output; /**< a name, a kind or a target; empty: all. It is copied */
    void *context;
    void (*progress)(void *context, const char *text);
    bool (*has_left)(void *context); /**< or NULL */
    /** @param e  not NULL: why there is no answer */
    void (*ended)(void *context, const struct buffer *answer, const struct error *e);
};

/** @param alone  the client for whom the job runs; NULL: it is an ordinary run
 *  @return for runner_options.sync. @owns the caller */
struct runner_sync *sync_run_create(const struct sync_client *alone);
/** After runner_run, for a job that ran alone: answer its client. */
void sync_run_conclude(struct runner_sync *sync);
/** After runner_close. Does nothing for NULL. */
void sync_run_destroy(struct runner_sync *sync);

/** The method of the control socket: {output, check, delete}. */
void sync_run_ask(void *runner, struct control_call *call, struct slice request);
