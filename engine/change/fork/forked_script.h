/*
 * A script in a fork: loaded, and then opened on the fork's data directory, as by a start or a
 * reload.
 *
 *     forked_script_load ─► forked_script_open ─► batches ─► forked_script_destroy
 *
 * @thread the fork's main thread
 */
#pragma once

#include "base/text.h"
#include "change/reload/candidate.h"
#include "change/reload/rebuild_plan.h"
#include "job/epoch/driver.h"

struct forked_script {
    struct candidate candidate;
    struct job_options options;
    struct overrides overrides;
    struct texts names; /**< of recorded overrides */
    struct identity_set known;
    struct job job;
    struct driver driver;
    char *doubt; /**< why its batches may not be repeatable; NULL: nothing is known */
    bool is_new; /**< this is not the script that ran */
};

struct forked_loading {
    const struct embedded_module *modules;
    const struct source_text *text; /**< to load, or what `request` changes */
    struct slice request;           /**< of fork_options; empty: `text` is loaded as it was */
    const char *job_path;           /**< with `request`: the job's path for its script */
    bool has_consent;
};

/**
 * @param result  out: forked_script_destroy is needed in any case
 * @return 0, MILL_ESCRIPT, MILL_ENOMEM; MILL_EREFUSED: the script needs consent
 */
int forked_script_load(struct forked_script **result, const struct forked_loading *how,
                       struct error *e);

struct forked_opening {
    struct data_folder *data;
    const struct source_recorded *sources;
    const struct driver_callbacks *callbacks;
    struct recorded first;            /**< the batch that the script will run first */
    const struct identity_set *known; /**< of a new script: job_options.known */
    struct forked_script *before;     /**< that ran the previous batch, in the same run; or NULL */
    const struct rebuild_plan *rebuild; /**< or NULL */
};

/**
 * Everything that `how` points to, except `first` and `before`, is borrowed while the script lives.
 * @return 0, or why the script cannot run
 */
int forked_script_open(struct forked_script *s, const struct forked_opening *how, struct error *e);

/** Whether the job took back a watermark for this batch. A script must be opened for that. */
bool forked_script_has_reset(const struct past_batch *b);

/** NULL is fine. */
void forked_script_destroy(struct forked_script *s);
