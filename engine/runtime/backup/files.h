/*
 * The files of a backup on a disk: listing, summing and copying them.
 *
 * Root acts as the job's user (job/start/owner.h), and takes its own rights only for the backup's
 * side. So nobody gets a file copied that they could not read.
 *
 * @thread the main thread
 */
#pragma once

#include "job/start/backups/progress.h"
#include "runtime/backup/contents.h"

/** Take root's rights for a path of a backup, where that is safe. Call owner_return afterwards. */
void files_reach(const char *path);

/** Add the job's data in a data directory, with sizes. Symbolic links are followed.
 *  past/ is left out. @return 0, MILL_ENOENT, MILL_EIO */
int files_list(const char *folder, struct contents *c, struct error *e);

/** Read a file. @param entry  gets its size and checksum  @return also MILL_ESTOPPED */
int files_sum(const char *folder, struct contents_entry *entry, struct progress *p,
              struct error *e);

struct files_copy {
    const char *from;
    const char *to;  /**< an existing folder */
    bool is_restore; /**< `from` is the backup; else `to` is */
    /** true: files must match the entries' checksums; false: the entries get checksums. */
    bool has_sums;
    const char *previous; /**< a backup whose unchanged tables are shared; or NULL */
    struct progress *progress;
    uint64_t shared_bytes; /**< out */
};

/**
 * Copy the entries, and sync them. A file that grows meanwhile is copied only up to its listed
 * size.
 * @return 0, MILL_ECORRUPT, MILL_ESTOPPED, or a disk error
 */
int files_copy(struct files_copy *copy, struct contents *c, struct error *e);

/** @return 0; MILL_ENOENT: the folder has no list; as contents_decode; MILL_EIO */
int files_read_contents(const char *folder, struct contents *c, struct error *e);
int files_write_contents(const char *folder, const struct contents *c, struct error *e);
