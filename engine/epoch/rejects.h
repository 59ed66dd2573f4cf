/*
 * What is left out: records that became dead letters, were skipped or late, and files that could
 * not be read. Workers count why (flow/reasons.h); a count is added up when its epoch is committed,
 * so an epoch that runs again counts once. run/rejects_print.h prints it.
 *
 * How many were committed and not printed yet is in the store, too: if this run is killed, the next
 * one reports them.
 *
 *     META "rejects" -> records u64
 *
 * Owner: the coordinator; `letters` is shared with the workers. rejects_commit_into: the thread
 * that commits
 */
#pragma once

#include "epoch/pool.h"
#include "start/job.h"

struct rejects {
    struct job *job;             /**< borrowed */
    struct letter_space letters; /**< how many bytes of dead letters there are, and may be */
    uint64_t dead_bytes;         /**< of committed epochs */
    struct reasons epoch;        /**< of the epoch that was prepared last */
    struct reasons fresh;        /**< committed, and not printed yet */
    struct reasons run;          /**< since the start */
    uint64_t kept;               /**< what the store has as not printed... */
    uint64_t kept_next;          /**< ...and will have with the commit that runs */
};

/** Load what the run before could not print, and warn about it. The job is open.
 *  @return 0, or why the store or the dead letters cannot be read */
int rejects_open(struct rejects *l, struct job *job, struct error *e);
void rejects_close(struct rejects *l);

/** A run of the epoch begins. */
void rejects_begin(struct rejects *l);
/** Add up what the workers have counted. No task is out. */
void rejects_sum_up(struct rejects *l, const struct pool *pool);
/** The epoch is being committed: keep how much is not printed. */
void rejects_commit_into(struct rejects *l, struct store_batch *batch);
/** The epoch is committed. @param dead_bytes  of its dead letters */
void rejects_committed(struct rejects *l, uint64_t dead_bytes);
/** Add files and sources that could not be read since; they count whether or not an epoch does. */
void rejects_take_unread(struct rejects *l);
/** All is printed: the next run need not report it. */
void rejects_forget(struct rejects *l);

/** The running epoch has more dead letters than dead_letters_max allows. */
bool rejects_is_full(const struct rejects *l);
/** ...and no task is out: why the job ends. Nothing of the epoch is committed. */
void rejects_explain_full(struct rejects *l, const struct pool *pool, uint64_t epoch,
                          struct error *e);
/** Append to an error what most records of the epoch that was prepared last failed for. */
void rejects_add_main(const struct rejects *l, struct error *e);
