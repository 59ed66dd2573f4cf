/*
 * Reads all current rows of one output from the job's state. The script runs as a trial without
 * input (change/reload/trial.h), in which only the last stages before the output run, and give all
 * their rows. So the job's state, its past and its other outputs see nothing of it.
 */
#pragma once

#include "pipeline/output/remote.h"
#include "pipeline/output/sync/sync_request.h"
#include "runtime/run/runner.h"

struct current_rows {
    /* Set by the caller. */
    struct trials *trials;
    const struct job *job;
    struct data_folder data; /**< a copy of the job's, whose view_count counts the reading */
    uint32_t output;
    struct output_epoch epoch;
    struct sync_request request;

    struct buffer manifest; /**< out */
    struct error error;     /**< out */
};

/** Returns why the job cannot give an output its current rows; NULL: it can. */
const char *current_rows_obstacle(const struct job *job, uint32_t output);

/** Returns sync_request.open_from_ms for the job's newest batch. @thread the coordinator */
int64_t current_rows_open_from(const struct driver *d, uint32_t output);

/** Prepare the rows as a manifest with the request. It may take long.
 *  @thread any, while the job is between two epochs */
void current_rows_prepare(struct current_rows *c);
