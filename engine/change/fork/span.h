/*
 * A span: the recorded batches of a job that a command runs again. It turns --since into a first
 * batch and the checkpoint before it, and refuses what cannot be run again.
 *
 *      checkpoint        first                    last
 *     ─────┼───────────────┼────────────────────────┼──────► a running job goes on: span_follow
 *          └ run for the   └ rows are wanted from here on
 *            state only
 *
 * Batches are named by their index in the journal (job/past/batch_record.h). Users see numbers and
 * times.
 *
 * A span has a folder of its own in the job's past, with links to the checkpoint and the journal,
 * so the job may drop its past meanwhile. The job runs or is stopped: nothing here locks its data
 * directory.
 *
 * --since goes by the machine's clock. Batch times may be ahead of it, and after a jump, the job's
 * steady clock disagrees with every time that `history` and the rows show.
 *
 * @thread a single thread
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/error.h"
#include "job/past/batch_record.h"
#include "job/past/folder.h"

enum since_kind {
    SINCE_ALL,   /**< as far back as the past goes */
    SINCE_AGO,   /**< `value` milliseconds before now; on a virtual clock, before the last batch */
    SINCE_TIME,  /**< `value` is a time, in milliseconds */
    SINCE_BATCH, /**< `value` is the number of a batch */
    SINCE_INDEX, /**< `value` is the index of a batch */
    SINCE_NOW    /**< after the newest batch: the span is empty until the job goes on */
};

struct since {
    enum since_kind kind;
    int64_t value;
};

/** A batch of the journal. */
struct span_batch {
    uint64_t index;
    uint64_t number;
    int64_t time_ms;
};

/** Return a batch with the time that --since goes by, which is not ahead of the clock. */
struct span_batch span_batch_of(const struct past_batch *b);

struct span {
    char *data;              /**< the job's data directory; absolute */
    char *folder;            /**< the command's own, for any of its files; removed by span_close */
    uint64_t checkpoint;     /**< index of the batch before the checkpoint; 0: the empty store */
    struct span_batch first; /**< of SINCE_NOW, only the index is known */
    struct span_batch last;  /**< the newest committed batch; before `first` if the span is empty */
    bool is_from_start;      /**< `first` is the first batch that the job ever ran */
    bool is_running;         /**< whether the job ran at span_open or the last span_follow */
    char *gone;           /**< SINCE_ALL: why kept batches before `first` are left out; or NULL */
    char *working_folder; /**< of the job, in its newest run */
    uint64_t linked;      /**< index: up to here, `folder` has the past */
    struct past_fork_folder own;
};

/** Read what a user gave to --since: "2h", "2026-03-01 14:00", "batch:17", "all".
 *  @param text  NULL: SINCE_ALL. @return 0, MILL_EINVAL */
int since_parse(const char *text, struct since *since, struct error *e);

/**
 * @param data  the job's data directory
 * @return 0; MILL_EINVAL: there is no such job; MILL_EREFUSED: the job is an instance of a cluster,
 *         it keeps no past, or the past or its input does not go back so far. The message says from
 *         when a span is possible. span_close is needed in any case
 */
int span_open(struct span *s, const char *data, struct since since, struct error *e);
/** Warn if the span begins later than the kept past, because input is gone. */
void span_warn_of_gone(const struct span *s);
/**
 * Look at the job again: sets `last` and `is_running`.
 * @return 0; MILL_EREFUSED: the job has begun its past again; MILL_EIO
 */
int span_follow(struct span *s, struct error *e);
/** Close the span's forks first. `s` may be all zero. */
void span_close(struct span *s);
