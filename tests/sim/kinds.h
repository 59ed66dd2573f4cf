/*
 * The kinds of seeds. Each function runs once in a process, as its first fiber, in an empty working
 * folder. It returns only if all is right.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "trace.h"

/** 2 to 5 instances start, input flows, faults come and end. Then every row must come, every
 *  instance that is up must have shards, and the cluster must still reload and stop. */
void cluster_run_events(void);
/** The same, with a random graph of changing rows. */
void cluster_run_changes(void);
void cluster_run_following(void);
/** The same, but a single job runs the graph up to a random step, and feeds the cluster. */
void cluster_run_fed(void);
/** For the brokers, before the first fiber. */
void cluster_open_brokers(uint64_t seed, enum trace_level level);

/** Two jobs write to one target from copies of a data directory. */
void copies_run(void);

/** A job's keyed target is damaged in many ways, and syncs must make it right. */
void syncs_run(void);

/*
 * A job that runs alone must give the same rows in a random history as in one batch. A *case* is
 * the text of such a job and history. The functions that return one give it to the caller.
 */

/** In the parent of all seeds. */
void alone_open(void);
/** @param is_cut  the job of the history is cut in two, with a stream between the halves */
char *alone_make_case(uint64_t seed, bool is_cut);
/** Returns the smallest case found for which `fails` is still true. */
char *alone_shrink_case(const char *text, bool (*fails)(const char *text));
/** Choose the case for alone_run. @return the seed of its threads */
uint64_t alone_use_case(const char *text);
void alone_run(void);
