/*
 * The review of a script that is to take over, at a start or in a reload: which states have changed
 * their meaning (job/start/state_changes.h), and what the job does about that.
 *
 *     review_begin ─► compare ─► sample_run ─► compare again ─► review_judge
 *                                                                ├► refused
 *                                                                ├► the script takes over
 *                                                                └► rebuild_plan_make
 *
 * @thread the store's owner
 */
#pragma once

#include "job/start/job.h"
#include "runtime/run/trials.h"

#define REVIEW_NOTHING_TO_REBUILD                                                                  \
    "--rebuild finds no state whose meaning has changed. To correct earlier rows, or a state "     \
    "that "                                                                                        \
    "was kept with --keep-state, use `tidemill reload --since all`"

struct review {
    bool is_asked; /**< --rebuild */
    bool is_start; /**< if the job cannot rebuild, it goes on as with "keep" */
    bool keeps;    /**< do not rebuild: that has failed, or the command cannot do it */

    struct job_review decided; /**< for job_options.review */
    const char *refusal;       /**< why no state may go on mixed; or NULL */
    struct buffer plan;        /**< of review_stored: an encoded rebuild_plan; or empty */
};

/** Set o->review, by the first three fields. @return 0; MILL_EREFUSED: --rebuild in a cluster */
int review_begin(struct review *x, struct job_options *o, const struct data_folder *d,
                 struct error *e);

/** @return 0; 1: states are to be rebuilt; MILL_EREFUSED */
int review_judge(const struct review *x, const struct job *job, struct error *e);

/**
 * All the steps, for a job that does not run. A script that the comparison refuses passes, so that
 * the start refuses it in the usual way.
 * @return 0, and x->plan says whether to rebuild first; MILL_EREFUSED
 */
int review_stored(struct review *x, struct trials *all, struct data_folder *d,
                  struct job_options *o, struct error *e);
