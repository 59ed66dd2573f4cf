/*
 * In the fork of a rebuild, each script runs only what leads to the plan's states and outputs
 * (change/reload/rebuild_plan.h).
 *
 * Stages that are left out would have moved the watermarks too, when the clock closed their
 * windows. So the watermarks are not computed, but taken from the records of the batches.
 *
 * They are computed only if the definition of event time has changed, or if the span begins with
 * the first batch and no kept state uses that event time (rebuild_follows).
 *
 * @thread the fork's main thread
 */
#pragma once

#include "change/reload/rebuild_plan.h"
#include "job/epoch/times.h"
#include "job/past/batch_record.h"

/** Mark what is left out in the job's graph. The job is open, and has no workers yet. */
void forked_scope_apply(const struct rebuild_scope *scope, struct job *job);

/** Give the watermarks of the next batch. @param is_new  the plan's script runs it */
void forked_scope_give_times(const struct rebuild_scope *scope, struct times *t,
                             const struct past_batch *b, bool is_new);

/** Leave out all that does not lead to one output, in a graph that no job has opened yet. */
void forked_scope_keep_output(struct graph *g, uint32_t output);
