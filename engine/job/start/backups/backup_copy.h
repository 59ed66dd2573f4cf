/*
 * Backups: a data directory as it is between two epochs, copied while its job runs.
 *
 *     client   backup_begin    makes <data directory>/backup, and locks it
 *     job      backup_take     links everything into it, in some tens of milliseconds
 *     client   backup_move     moves it to its place; or runtime/backup/make.h copies it
 *
 * So a slow disk, or a full one, is not the job's concern. Until it is complete, the copy has a
 * file UNFINISHED, and no job starts on it. The files of a killed client are removed by the next
 * backup, and by the next start of the job.
 *
 * The coordinator links while no commit is in progress, and the workers keep running. Files that
 * the job appends to (received/) are copied, or the job and the backup would write to one file.
 * Publishing goes on, and may move a file from a hidden folder to its parent, so hidden folders are
 * listed first.
 *
 * A backup/ that is a symbolic link, or has names that no backup has, belongs to a person. A start
 * leaves it alone, and a backup is refused.
 */
#pragma once

#include <stdbool.h>

#include "base/error.h"
#include "job/start/data_folder.h"

/* Files of a backup */
#define BACKUP_UNFINISHED "UNFINISHED"
#define BACKUP_CONTENTS   "CONTENTS" /* runtime/backup/contents.h */

struct backup {
    char *folder;  /**< where the job puts its links */
    bool is_moved; /**< `folder` is elsewhere now */
    int lock;      /**< of `folder`; -1: not locked */
};

/** @return 0; MILL_EINVAL: there is no store, or the folder is a person's; MILL_EREFUSED: another
 *  backup is being made; what the disk says. backup_end is needed in any case */
int backup_begin(struct backup *b, const char *data_folder, struct error *e);
/**
 * Move the folder with the job's links to `to`, as the backup.
 * @param to  an empty folder
 * @return 0; 1: `to` is on another file system, and still empty; what the disk says
 */
int backup_move(struct backup *b, const char *to, struct error *e);
/** Remove the links, and keep the lock. */
int backup_clear(struct backup *b, struct error *e);
void backup_end(struct backup *b);

/** Link what is committed into the folder of the client. Nothing may be committed meanwhile; rows
 *  may be published, and input received. @return 0, MILL_ENOSPC, MILL_EIO */
int backup_take(const struct data_folder *d, struct error *e);

/** Whether a folder is a backup with checksums, which nobody has opened since. */
bool backup_has_contents(const char *path);

/**
 * Check a data directory at a start.
 * @return 0, or MILL_EREFUSED: the folder is a copy that is not finished
 */
int backup_check(const struct data_folder *d, struct error *e);
