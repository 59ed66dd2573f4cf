/*
 * What changes when a script takes over from another one, as lines for a person: operators that
 * keep, begin or lose their state, sources and outputs that come and go, and options.
 */
#pragma once

#include "base/buffer.h"
#include "job/start/job.h"

/** Append one line for each change, with its line end.
 *  @param job  compared with the store (compare.h), before its first epoch is committed
 *  @param before  the graph that runs */
void changes_describe(const struct job *job, const struct graph *before, struct buffer *into);

/**
 * At a start, where changes_describe is not shown: warn of states that have changed, of former
 * meanings, of rows that stay in targets, and of values that a reload had given and the start takes
 * away.
 */
void changes_warn(const struct job *job);
/** Log only the lines about states. */
void changes_log_states(const struct job *job);
