/*
 * Applies the overrides (base/overrides.h) with which a refused start is repeated. They are
 * about input files, and about rows that wait to be published and the folders that they go to.
 *
 *     --reread FILE, --skip-file FILE    a file that is smaller than what was read of it
 *     --drop-output NAME                 rows that wait for an output that was removed
 *     --skip-epoch [NAME=]N              rows of an epoch that cannot be published
 *     --assume-published FOLDER, --publish-again FOLDER
 *                                        an output folder that has changed
 *     --adopt FOLDER                     a folder that another store has written to
 *
 * Overrides about files take effect with the first epoch's batch, the others at once, in a batch of
 * their own (pipeline/output/give_up.h, resync.h, adoption.h). Overrides about the script and its
 * states are in compare.h.
 *
 * An unknown name is an error, whose message lists the known names. A decision that no refusal asks
 * for changes nothing, and is reported.
 *
 * Rows that are given up are saved in given_up/ before that batch. --assume-published and
 * --publish-again first mark the folder as "claiming" in the store, so any later start completes
 * the claim. A kill before an override takes effect leaves the refusal.
 *
 * @thread the coordinator
 */
#pragma once

#include "job/start/job.h"

/**
 * Apply the overrides. The sources are open and were not polled; outputs are not open yet.
 * @return 0, MILL_EINVAL, or an error of the disk or the store
 */
int apply_overrides(struct job *job, struct error *e);
/** Warn about overrides that were not needed. Call it when everything is open. */
void report_unused_overrides(const struct job *job);
