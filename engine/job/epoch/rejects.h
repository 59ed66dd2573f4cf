/*
 * Rejects: records that became dead letters, were skipped or were late, and files that could not be
 * read. Workers count the reasons (pipeline/flow/reasons.h). The counts are added up when their
 * epoch is committed, so an epoch that runs again counts once. runtime/run/rejects_print.h prints
 * them.
 *
 * The store has the number of rejects that are committed but not printed yet. If the process is
 * killed, the next process reports that number.
 *
 *     META "left_out" -> records u64
 *
 * Owner: the coordinator; `dead_letters` is shared with the workers. rejects_commit_into runs on
 * the thread that commits.
 */
#pragma once

#include "job/epoch/pool.h"
#include "job/start/job.h"

struct rejects {
    struct job *job;                       /**< borrowed */
    struct dead_letter_space dead_letters; /**< the bytes of dead letters, and their limit */
    uint64_t dead_bytes;                   /**< of committed epochs */
    uint64_t notice_bytes;                 /**< from this size on, the log warns of the limit */
    struct reasons epoch;                  /**< of the epoch that was prepared last */
    struct reasons fresh;                  /**< committed, and not printed yet */
    struct reasons run;                    /**< since the start */
    uint64_t kept;                         /**< the number of unprinted rejects in the store */
    uint64_t kept_next;                    /**< `kept` after the running commit */
};

/** Warn about rejects that the previous process did not print. The job is open.
 *  @return 0, or why the store or the dead letters cannot be read */
int rejects_open(struct rejects *r, struct job *job, struct error *e);
void rejects_close(struct rejects *r);

/** A run of the epoch begins. */
void rejects_begin(struct rejects *r);
/** Add up what the workers have counted. No task is out. */
void rejects_sum_up(struct rejects *r, const struct pool *pool);
/** The epoch is being committed: store the number of unprinted rejects. */
void rejects_commit_into(struct rejects *r, struct store_batch *batch);
/** The epoch is committed. @param dead_bytes  of its dead letters */
void rejects_committed(struct rejects *r, uint64_t dead_bytes);
/** Add the files and sources that could not be read. They count even if no epoch is committed. */
void rejects_take_unread(struct rejects *r);
/** All rejects are printed, so the next process need not report them. */
void rejects_forget(struct rejects *r);

/** Whether the running epoch has more dead letters than dead_letters_max allows. */
bool rejects_is_full(const struct rejects *r);
/** Build the error for rejects_is_full. No task is out. Nothing of the epoch is committed. */
void rejects_explain_full(struct rejects *r, const struct pool *pool, uint64_t epoch,
                          struct error *e);
/** Append to an error the most frequent reason in the epoch that was prepared last. */
void rejects_add_main(const struct rejects *r, struct error *e);
