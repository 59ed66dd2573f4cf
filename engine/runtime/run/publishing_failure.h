/*
 * What follows when an output cannot publish, and what the user is told.
 *
 * A full disk is waited for, and so is a remote target that is down. A function of for_each_batch
 * is called again three times, with growing waits. Then the job fails, and the batch stays in the
 * outbox; but a function with the option `backlog` is waited for like a target.
 *
 * Once another script has taken over, the job does not fail: the rows wait for the next script, and
 * are tried again once a minute. Without --once, the same holds for rows that a web server refuses,
 * and for the rows of a target that refuses all rows.
 *
 * @thread the coordinator, while the lane's thread is idle
 */
#pragma once

#include "base/error.h"
#include "job/start/job.h"

/** @param is_patient  another script has taken over
 *  @return ms until the lane is tried again; below 0: never, and `e` says how to go on */
int64_t publishing_failure_judge(const struct job *job, const struct lane *l, bool is_patient,
                                 struct error *e);

/** Whether the next failure of a function ends the job. The publisher's lock is held. */
bool publishing_failure_has_one_try_left(const struct lane *l, bool is_patient);

/**
 * If the data directory was removed under the job, put that into the error. @return whether the
 * directory was removed
 */
bool publishing_failure_check_folder(const struct data_folder *d, struct error *e);
