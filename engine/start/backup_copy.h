/*
 * Backups: a data directory as it is between two epochs, copied while its job runs.
 *
 *     client   backup_begin    makes <data directory>/backup, and locks it
 *     job      backup_take     links everything into it, in some tens of milliseconds
 *     client   backup_finish   moves it to its place, or copies it to another disk
 *
 * So a slow disk, or a full one, is not the job's concern. Until all is there, the copy has a file
 * UNFINISHED, and no job starts on it. What a client left that was killed is removed by the next
 * backup, and by the next start of the job.
 */
#pragma once

#include <stdbool.h>

#include "base/error.h"
#include "start/data_folder.h"

struct backup {
    char *folder;   /**< where the job puts its links */
    const char *to; /**< where the copy is to be; borrowed */
    bool was_there; /**< `to`, an empty folder */
    bool is_moved;  /**< `folder` is there now */
    int lock;       /**< of `folder`; -1: not locked */
};

/** @param data_folder  that has a store
 *  @param to  must not exist, or be an empty folder
 *  @return 0; MILL_EINVAL: neither; MILL_EREFUSED: another backup is being made; what the disk
 * says. backup_end is needed in any case */
int backup_begin(struct backup *b, const char *data_folder, const char *to, struct error *e);
/** The links are there. @return 0, or why there is no backup: what was copied is removed */
int backup_finish(struct backup *b, struct error *e);
void backup_end(struct backup *b);

/** Link what is committed into the folder of the client. Nothing may be committed meanwhile; rows
 *  may be published, and input received. @return 0, MILL_ENOSPC, MILL_EIO */
int backup_take(const struct data_folder *d, struct error *e);

/** At a start. @return 0, or MILL_EREFUSED: the folder is a copy that is not finished */
int backup_check(const struct data_folder *d, struct error *e);
