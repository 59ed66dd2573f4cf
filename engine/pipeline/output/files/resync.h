/*
 * A folder that a store has written to has changed: its file STORE is missing (the folder was
 * emptied, or something else is mounted there), or an output's open file is missing. Or the store
 * is a backup, and the folder has results that are newer. Or the folder's mark says that a copy of
 * the store has written there. The user chooses how to go on:
 *
 *     --assume-published FOLDER   what is missing counts as published
 *     --publish-again FOLDER      go on only if all rows that wait are there: missing ones
 *                                 cannot be made again. Newer results are removed first, and the
 *                                 epochs after the store's last one make them again
 *
 * One synced batch marks the folder as "claiming" and forgets open files that are missing. Then the
 * folder is claimed again. Rows that are there are published as usual.
 */
#pragma once

#include <stdbool.h>

#include "base/error.h"
#include "pipeline/output/output.h"

/**
 * @param folder  as META has it (target_each)
 * @param again  --publish-again
 * @param why_kept  from why_results_differ. Unless NULL, newer results are not deleted. They move
 *                  to FOLDER/.newer-N, with a copy of the unpublished files
 * @return 1: the folder belongs to the store again; 0: nothing to do; MILL_EREFUSED with the rows
 *         that are gone; an error of the disk or the store
 */
int resync_folder(const struct output_env *env, const char *folder, bool again,
                  const char *why_kept, struct error *e);
