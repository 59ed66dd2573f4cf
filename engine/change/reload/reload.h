/*
 * Reloading: another script, or the same script after it was saved, takes over in a running job.
 *
 * The script is loaded while the job runs, on a thread of libuv's pool (change/reload/candidate.h),
 * and compared with the store: what is refused at a start is refused here. Then it is reviewed
 * (review.h), tried on the recent records (change/reload/trial.h), and gets its workers. At the end
 * of the running epoch it takes over (runtime/run/handover.h).
 *
 * In a cluster it first waits until all instances agree (cluster/agreement.h).
 *
 * Meanwhile the job goes on. Any failure leaves the job as it was.
 *
 * @thread the coordinator
 */
#pragma once

#include "change/reload/reload_watcher.h"
#include "runtime/run/runner.h"

/**
 * Begin a reload, once earlier reloads have ended.
 * @param request  a msgpack map; names may be missing:
 *                 script   path; else that of the running script
 *                 link     a path that leads to it, by which the job is to know it
 *                 texts    of that script and its modules (tools/named_script.lua); else the job
 *                          reads them
 *                 release  its path without links, if the job's working folder is an older release
 *                 stored   number of a version that the store keeps; it is loaded as it was
 *                 set, option, allow   as for `run`; else as now, or as the version had them
 *                 choices  list of {option, name}, decisions about refusals
 *                 check    true: only compare
 *                 saved    true: --watch asks, not a user, so a withdrawn text is refused
 *                 rebuild  true: as with on_change = "rebuild", and for mixed states too
 *                 test     true: run the script's own tests first
 *                 offline  true: tables and lookups ask no server, as in a test
 */
void reload_begin(struct runner *r, struct slice request, const struct reload_watcher *watcher);

/**
 * Go back to a script, without a trial, if the running script still has a fault by then.
 * @param f  borrowed until the reload has ended
 */
void reload_begin_fallback(struct runner *r, const struct fallback *f,
                           const struct reload_watcher *watcher);

/** A script that an instance of a cluster has already. */
struct reload_given {
    const struct source_text *script;  /**< borrowed until the reload has ended */
    const struct overrides *overrides; /**< borrowed while the script runs; or NULL */
    uint64_t round;                    /**< of a foreign script */
    uint64_t withdraws;                /**< as in struct vote_script */
    bool is_foreign;                   /**< another instance has proposed it */
    bool skips_trial;                  /**< the cluster runs it already */
};

/** As reload_begin. */
void reload_begin_given(struct runner *r, struct reload_given given,
                        const struct reload_watcher *watcher);
