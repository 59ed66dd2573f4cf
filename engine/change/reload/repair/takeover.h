/*
 * The takeover: a fork's store replaces the job's, in a batch of its own. That batch reads nothing
 * and runs no operator. Its rows are the corrections, and it withdraws what was never sent.
 *
 *     takeover_begin ─► takeover_commit ─► repaired_finish
 *            └─────────────────┴──► store_swap_cancel, after a failure
 *
 * The command prepares a folder on the data directory's disk:
 *
 *     store/, past/          the fork's
 *     dead_letters/, late/   job/past/repaired.h
 *     unsent/                unsent.h
 *     rows/<index>           the corrections of that output of the new script
 *
 * For a rebuild it has built/, the fork's store, in place of the first two, and the file plan. The
 * store that takes over is then a copy of the job's (store_graft.h).
 *
 * The stores are swapped, because finding their difference would take a walk over both while the
 * job is held. The corrections have their own batch: in the new script's first batch they would
 * wait for its interval, and a stopped job would have to move its clocks.
 *
 * The job copies the files of corrections, because a hard link would not inherit the group and the
 * permissions of the target's folder. The takeover cannot wait for the mark of a new target. It
 * records that the target has received nothing, so that a missing mark is not taken for a lost one.
 *
 * @thread the store's owner. No batch runs, and nothing is being published
 */
#pragma once

#include "job/past/rebuilt.h"
#include "job/start/job.h"

#define TAKEOVER_ROWS_FOLDER  REBUILT_ROWS_FOLDER
#define TAKEOVER_BUILT_FOLDER "built"
#define TAKEOVER_PLAN_FILE    "plan"

struct takeover_plan {
    const char *folder;    /**< borrowed */
    uint64_t index;        /**< of the job's newest batch in its past; the fork has run it */
    uint64_t first;        /**< the number of the span's first batch */
    int64_t first_time_ms; /**< the time of that batch */
    bool is_undo;          /**< the script that ran is withdrawn */
    bool is_rebuild;
    uint64_t row_counts[LIMIT_OUTPUTS_MAX]; /**< by output of the new script */
};

/** Encode the plan for a request, without its folder. */
void takeover_plan_encode(const struct takeover_plan *plan, struct buffer *into);
/** @return 0, MILL_EINVAL */
int takeover_plan_decode(struct slice bytes, struct takeover_plan *plan, struct error *e);

/**
 * Open the store that takes over, and compare the new script's job with it. The folder is swap/
 * already (store_swap_take).
 * @param number  out: of the takeover's batch
 */
int takeover_begin(struct job *job, const struct takeover_plan *plan, uint64_t *number,
                   struct error *e);

/**
 * Commit the batch. On success the repair has taken effect, also after a crash.
 * @param job  the new script's; compared with the store, and not open. Afterwards it is as before
 *             the comparison
 * @return 0; MILL_EREFUSED, as a start refuses outputs; MILL_ENOSPC, MILL_EIO, MILL_ESYNC
 */
int takeover_commit(struct job *job, const struct takeover_plan *plan, uint64_t number,
                    struct error *e);
