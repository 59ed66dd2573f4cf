/*
 * Where lineages cannot tell whether a state has changed its meaning, the old and the new script
 * both run on the recent records, from empty states. A state is the same if it gets the same keys
 * and values from both, and is not empty.
 *
 * @thread any. It may take seconds
 */
#pragma once

#include "job/start/job.h"
#include "runtime/run/trials.h"

/** Whether a compared job has a state that a sample may find the same. */
bool sample_is_wanted(const struct job *job);

/**
 * Add the states that are the same to `review`. If a script fails, none is.
 * @param job     compared with the store, and not changed meanwhile
 * @param ran     the script that ran last
 * @param recent  as runtime/run/recent_file.h has them
 */
void sample_run(struct trials *all, const struct job *job, const struct source_text *ran,
                struct slice recent, struct job_review *review);
