/*
 * The trials of other scripts (change/reload/trial.h) that run while a job does. A trial may take
 * seconds, so the job keeps a list of them, and stops them when it ends.
 *
 * @thread any
 */
#pragma once

#include <pthread.h>
#include <stdbool.h>
#include <sys/types.h>

#include "job/epoch/pool.h"

/** A trial's entry in the list. The trial owns it. */
struct trials_entry {
    struct trials_entry *next;
    struct pool *workers; /**< that are running; or NULL */
    pid_t process;        /**< or 0 */
};

struct trials {
    pthread_mutex_t lock;
    struct trials_entry *first;
    bool are_over;
};

void trials_init(struct trials *all);
/** Stop the running trials, and let no other trial begin. */
void trials_stop(struct trials *all);
/** Add a trial, or a child process that has not been reaped. trials_remove must follow, whatever
 *  the result. @return false: the job ends, so the trial must not run, and the process was killed
 */
bool trials_add(struct trials *all, struct trials_entry *entry);
/** @return false: the job ends, and may have cut the trial short */
bool trials_remove(struct trials *all, const struct trials_entry *entry);
