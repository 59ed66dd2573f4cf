/*
 * `tidemill restore --publish-again`: the next start acts as if it had that option for each folder
 * and target, and --reread where it is needed. A service has no command line that could be changed
 * for one start.
 *
 *     PUBLISH_AGAIN   a file in the data directory: store id u64, epoch u64
 *
 * The file applies while the store is at that epoch, so a start that fails does not use it up. Such
 * a job begins no epoch before all its targets have answered.
 */
#pragma once

#include "job/start/job.h"

#define RESTORED_FILE "PUBLISH_AGAIN"

/** Write the file. @return what the disk says */
int restored_ask(const char *data_path, uint64_t store_id, uint64_t epoch, struct error *e);

/** Whether the file still applies. Removes the file if not. */
bool restored_is_due(const struct data_folder *d);
/**
 * List the folders that the store has written to. A backup from before an output was added does not
 * know that output's folder, but the folder names the store.
 */
int restored_list_folders(const struct job *job, struct texts *folders, struct error *e);
/**
 * Call resync_folder for the output folders, before the outputs are opened.
 * @return as resync_folder, but never 1
 */
int restored_resync_folders(struct job *job, struct error *e);
/**
 * After restored_resync_folders: let the remote outputs replace marks that are newer than the
 * store.
 */
void restored_release_targets(struct job *job);

/** Let the sources that take snapshots do so, if their servers have gone on since the backup. */
void restored_release_sources(struct job *job);

/** After an edit of a stopped job: warn if no job has started since the restore. */
void restored_warn_of_edit(const struct data_folder *d);
