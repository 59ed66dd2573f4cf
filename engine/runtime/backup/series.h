/*
 * A folder of backups, as `--into` fills it. Jobs may share one.
 *
 *     shop-20261227T031500Z/               a whole backup; the time is UTC
 *     .shop-20261228T031500Z.unfinished/   a backup that is being made or removed
 *
 * A new name sorts after all others of its job, whatever the clock says. So the order of the names
 * is the order in which the backups were made.
 *
 * --keep knows a job's backups by their name and by the store id in CONTENTS. The name alone would
 * confuse two machines that share the folder. And after an accidental --fresh, backups of the empty
 * state would displace the good ones. Opening a backup as a data directory deletes its CONTENTS, so
 * --keep never removes a directory that a job runs on.
 *
 * @thread the main thread
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/error.h"
#include "base/text.h"

/** Whether a name is that of a backup. @param job NULL: of any job */
bool series_is_name(const char *name, const char *job);
/** Return the job's name from the name of a backup. @owns the caller */
char *series_job_of(const char *name);

/**
 * Add the names of the backups, the oldest of a job first.
 * @param job  NULL: of all jobs
 * @return 0, MILL_ENOENT, MILL_EIO
 */
int series_list(const char *folder, const char *job, struct texts *names, struct error *e);

/**
 * Return the name for a new backup.
 * @param names  of series_list  @param now  seconds since 1970
 * @owns the caller
 */
char *series_next_name(const char *job, const struct texts *names, int64_t now);

/** Return the path that a backup has while it is incomplete. @owns the caller */
char *series_unfinished_path(const char *folder, const char *name);
/**
 * Lock an unfinished backup against series_sweep.
 * @return a descriptor to close; -1: another process holds the lock
 */
int series_hold(const char *path);
/** Remove what killed commands have left of a job's backups. */
int series_sweep(const char *folder, const char *job, struct error *e);

/** Return the path of a backup if it is whole and of this store; else NULL. @owns the caller */
char *series_path_if_ours(const char *folder, const char *name, uint64_t store_id);
/** Remove a backup, so that a kill cannot leave an incomplete backup under its name. */
int series_remove(const char *folder, const char *name, struct error *e);
