/*
 * LOCK of a data directory: it admits one engine at a time, and says which.
 *
 * Two locks on one file, both gone with the process: flock() keeps a second engine out, even within
 * one process; the fcntl() lock tells others the process that holds it, which a process id in a
 * file cannot do, because ids are reused. The fcntl() lock is a read lock if the holder runs no
 * script. Such a holder is usually gone in a moment, so a job that starts waits a little for it.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "base/error.h"

/**
 * Take the lock, and write the process id and the script into the file, for messages.
 * @param folder  the data directory, which must exist
 * @param script  what the holder runs; NULL: no script, and the previous script stays in the file
 * @param fd  out: closing it gives the lock back, too; -1 without the lock
 * @return 0; MILL_EREFUSED: the lock is taken; MILL_EIO
 */
int lock_file_take(const char *folder, const char *script, int *fd, struct error *e);

/** Give the lock back. @param epoch  the job's newest, for lock_file_read; 0: not known */
void lock_file_release(int fd, uint64_t epoch);

/** Keep a line NAME=VALUE in the file, for commands that are run elsewhere. It outlasts the holder.
 *  @param value  NULL removes the line */
void lock_file_note(int fd, const char *name, const char *value);
/** Return the value of a lock_file_note line. "": no such line, or `fd` is -1. @owns the caller */
char *lock_file_find_note(int fd, const char *name);

/**
 * Return the note `folder`: where the job runs, or ran last. "": not known. @owns the caller
 * @param held  the lock's descriptor if this process holds it, else -1. Closing a second descriptor
 *        would release the lock
 */
char *lock_file_working_folder(const char *folder, int held);

struct lock_status {
    bool is_held;   /**< the job runs, or its data directory is read */
    pid_t pid;      /**< the holder; 0: no holder is visible from here */
    char *script;   /**< that the job runs, or ran last; NULL: not known. @owns the caller */
    uint64_t epoch; /**< the newest when the job ended; 0: the job runs or was killed */
    char *notes;    /**< the lines of lock_file_note; NULL: no notes. @owns the caller */
};

void lock_status_deinit(struct lock_status *status);

/** Read the lock's status without taking it, even briefly. All zero if there is no lock file. */
void lock_file_read(const char *folder, struct lock_status *result);

/**
 * Find the process that holds the lock.
 * @param pid  out: 0 if the lock is free
 * @return 0; MILL_ENOENT: there is no lock; MILL_EREFUSED: the holder cannot be seen from here
 * (another container, another machine); MILL_EIO
 */
int lock_file_holder(const char *folder, pid_t *pid, struct error *e);
/** Whether a job or a command has the folder, even one that cannot be seen from here. */
bool lock_file_is_held(const char *folder);
