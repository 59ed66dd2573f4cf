/*
 * A repair, as the command sees it: the job goes back to some time, processes the input since then
 * again with a new script, and continues from the corrected state.
 *
 *     repair_open       compares the new script with what ran (change/fork/comparison.h)
 *                       ...a person looks at that, and agrees...
 *     repair_take_over  catches up, holds the job, runs its last batches, and hands over the fork's
 *                       store with the corrections (change/reload/repair/takeover.h)
 *     repair_close
 *
 * A rebuild is a repair with a plan (change/reload/rebuild_plan.h). It chooses its own span, runs a
 * part of each script, and withdraws no rows.
 *
 * Until the takeover, nothing of the job changes. @thread the main thread
 */
#pragma once

#include "change/fork/corrections.h"
#include "change/fork/repair/held_job.h"
#include "change/fork/repair/rejects.h"
#include "change/reload/rebuild_plan.h"
#include "job/past/script.h"

/** All fields are borrowed until repair_close. */
struct repair_options {
    const char *data;
    const struct embedded_module *modules;
    struct since since;
    struct slice request;           /**< as in struct fork_options */
    const struct source_text *text; /**< likewise: a stored version */
    struct slice choices;       /**< the request's choices that are about the job: a msgpack list */
    const struct texts *resend; /**< as in struct corrections_options */
    struct rebuild_plan *rebuild; /**< in place of `since`; or NULL */
    bool is_undo;
    bool skips_edits; /**< skip the edits in repair.edits */
    bool has_consent;
    struct comparison_watcher watcher;
};

struct repair {
    struct repair_options options;
    int lock;
    struct span span;
    struct past_script ran; /**< the job's script when the command began */
    struct texts edits;     /**< describes the span's edits of state when the command began */
    char *folder;           /**< that the takeover gets */
    struct reject_files rejects;
    struct buffer rebuild;              /**< the encoded plan; or empty */
    char *before_folder;                /**< in `folder`, for a rebuild */
    struct reject_files before_rejects; /**< of the scripts that ran, in before_folder */
    struct comparison *comparison;
    struct corrections *corrections;
    struct held_job job;

    /** What the outputs would get; after the takeover, what they have got. */
    const struct corrections_result *corrected;
    uint64_t batch; /**< the number of the takeover's batch */
};

/** @return 0; MILL_EREFUSED: another command repairs the job; MILL_EINVAL: there is no edit to
 *          skip; as span_open and comparison_run_to. repair_close is needed in any case */
int repair_open(struct repair *r, const struct repair_options *options, struct error *e);
/** @return 0; MILL_EREFUSED: the new script fails for too many records */
int repair_judge(const struct repair *r, struct error *e);
/**
 * @return 0; MILL_EREFUSED: the job has got another script meanwhile; as repair_judge; or the job's
 *         error
 */
int repair_take_over(struct repair *r, struct error *e);
void repair_close(struct repair *r);
