/*
 * How far a stage's time has come, by the store, for a job that is compared but does not run yet.
 *
 * @thread the store's owner
 */
#pragma once

#include "job/start/job.h"

/** In event time; by the job's clock if the stage has no event time. 0: not known. */
struct stored_times {
    int64_t closed_ms; /**< its rows before this time are final */
    int64_t latest_ms; /**< of its latest record. In a cluster, that of the latest batch */
};

struct stored_times stored_times_of(const struct job *job, const struct graph_stage *s);
