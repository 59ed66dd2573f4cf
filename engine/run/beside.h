/*
 * A script that is loaded beside the one that runs: a Lua state of its own with the script's
 * launch, and the records that it can be tried on (run/trial.h).
 *
 *     coordinator   beside_open, push the request and a source text, beside_take_records
 *     any thread    beside_load
 *     coordinator   beside_give_records; beside_close when nothing uses the launch any more
 */
#pragma once

#include "run/runner.h"
#include "script/loading.h"

struct beside {
    struct script_state lua;
    struct loading_guard guard;
    struct job_queue records[LIMIT_SOURCES_MAX]; /**< by source of the running script */
    struct data_folder data; /**< a copy, whose store stays open for the trial */
};

/** @return 0, MILL_ENOMEM. beside_close is needed in any case */
int beside_open(struct beside *b, const struct job_options *options, struct error *e);
/** One that is all zero is fine. */
void beside_close(struct beside *b);

/** Push the request and the source text for a script that is not read from its file.
 *  @param own  has what each instance of a cluster keeps: the path, --option and --allow
 *  @param is_foreign  it has come through the control topic */
void beside_push_given(struct beside *b, const struct source_text *own,
                       const struct source_text *script, bool is_foreign);

/**
 * Load the script.
 * Its stack has what tidemill.tools.successor.prepare takes; then it has the launch, and a table
 * with what else that gives.
 * @param options  out: what the launch has for a job
 * @return 0, MILL_ESCRIPT, MILL_ENOMEM
 */
int beside_load(struct beside *b, struct job_options *options, struct error *e);

/** Copy the latest records of the sources, and keep the store open. */
void beside_take_records(struct beside *b, struct runner *r);
void beside_give_records(struct beside *b, struct runner *r);
