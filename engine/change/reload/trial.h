/*
 * Tries a script before it takes over: one epoch over the recent records of its sources, on the
 * state that the store has now. Nothing is written, published, or handed to a function of
 * for_each_batch.
 *
 * The records advance no watermark. So a stage that goes by the order of time is tried on about the
 * first block of each shard's held records. A shorter max_delay would feed it some records twice,
 * and release all that it holds.
 *
 * A trial does not refresh changing rows. If the script needs a refresh, the stages that withdraw
 * rows are skipped, and only the first real batch checks the operators after them.
 *
 * @thread any, while the job runs. It may take seconds
 */
#pragma once

#include "job/epoch/driver.h"
#include "runtime/run/trials.h"

/** Looks at an epoch that was tried. */
struct trial_inspector {
    /** NULL: trial_run judges the script by the records that fail. */
    void (*inspect)(void *context, const struct driver *d);
    void *context;
    uint64_t failed; /**< out: how many records have failed */
};

/**
 * @param all  the job's trials
 * @param options  of the script that is to run
 * @param records  by source, as a queue has them
 * @param data  a copy of the job's, whose view_count counts the trial
 * @return 0; or why the script should not run: it fails, more records fail than its max_error_ratio
 *         allows, or an operator fails for most records that come to it; MILL_ESTOPPED: the job
 *         ends
 */
int trial_run(struct trials *all, const struct job_options *options,
              const struct job_queue *records, const struct data_folder *data,
              struct trial_inspector *inspector, struct error *e);

/**
 * Run a script from empty states, on a virtual clock. It gets the records in each of three batches,
 * and its windows close in the last. The inspector looks after each batch.
 * @param records  by source
 * @return 0, or why the script has failed; MILL_ESTOPPED
 */
int trial_run_empty(struct trials *all, const struct job_options *options,
                    const struct slice *records, int64_t batch_ms,
                    const struct trial_inspector *inspector, struct error *e);

/**
 * Run one epoch without records on the state of `data`. New readers of changing rows get all
 * current rows in it. The mode is MODE_PREVIEW, unless the options have MODE_CURRENT_ROWS.
 * @param closes_windows  the input ends, so each open window gives its result. Otherwise event
 *                        time and the clock stand still
 * @return 0, or why the script has failed; MILL_ESTOPPED
 */
int trial_run_without_input(struct trials *all, const struct job_options *options,
                            const struct data_folder *data, bool closes_windows,
                            struct trial_inspector *inspector, struct error *e);
