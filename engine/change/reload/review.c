#include "change/reload/review.h"

#include "base/log.h"
#include "change/reload/rebuild_plan.h"
#include "change/reload/sample.h"
#include "job/past/checkpoint.h"
#include "job/start/changes.h"
#include "job/start/compare.h"
#include "job/start/start.h"
#include "job/start/state_changes.h"
#include "job/start/state_report.h"
#include "job/start/versions.h"
#include "pipeline/state/store_folder.h"
#include "runtime/run/recent_file.h"

static uint64_t find_kept_from(const struct data_folder *d)
{
    OWNED_CHECKPOINTS list = {NULL, 0};
    struct error ignored;
    bool is_kept =
        !d->in_memory && checkpoints_read(d->path, &list, &ignored) == 0 && list.count > 0;
    return is_kept ? list.items[0].number + 1 : 0;
}

int review_begin(struct review *x, struct job_options *o, const struct data_folder *d,
                 struct error *e)
{
    bool is_cluster = o->graph->cluster.count > 0;
    enum on_change wanted = x->is_asked ? ON_CHANGE_REBUILD : o->graph->options.on_change;
    uint64_t kept_from = is_cluster ? 0 : find_kept_from(d);
    bool rebuilds = wanted == ON_CHANGE_REBUILD && kept_from > 0 && !x->keeps;
    x->decided = (struct job_review){
        .on_change = rebuilds ? ON_CHANGE_REBUILD : ON_CHANGE_KEEP,
        .takes_mixed = x->is_asked,
        .has_failed = wanted == ON_CHANGE_REBUILD && x->keeps,
        .kept_from = kept_from,
        .round = o->basis.round,
    };
    x->refusal = wanted == ON_CHANGE_REFUSE ? "the job has on_change = \"refuse\"" : NULL;
    if (wanted == ON_CHANGE_REBUILD && !rebuilds && !x->is_start) {
        x->refusal = "it cannot be rebuilt";
    }
    o->review = &x->decided;
    if (x->is_asked && is_cluster) {
        return error_set(e, MILL_EREFUSED,
                         "--rebuild: a cluster keeps no past to build a state from. Leave it out; "
                         "--reset-state NAME empties a state, and --keep-state NAME keeps it");
    }
    return 0;
}

int review_judge(const struct review *x, const struct job *job, struct error *e)
{
    if (state_changes_have(job, STATE_REBUILT) || state_changes_have(job, STATE_FILLED)) {
        return 1;
    }
    return x->refusal == NULL ? 0 : state_report_refuse(job, x->refusal, e);
}

static void sample_stored(struct review *x, struct trials *all, const struct job *job)
{
    OWNED_BUFFER recent = {.max = RECENT_FILE_BYTES_MAX};
    OWNED_SOURCE_TEXT ran = {0};
    if (versions_read(job->data->store, 0, &ran, NULL) == 0) {
        recent_file_read(job->data, &recent);
        sample_run(all, job, &ran, buffer_slice(&recent), &x->decided);
    }
}

int review_stored(struct review *x, struct trials *all, struct data_folder *d,
                  struct job_options *o, struct error *e)
{
    int rc = review_begin(x, o, d, e);
    if (rc != 0 || d->last.number == 0 || o->graph->cluster.count > 0) {
        return rc;
    }
    struct job job;
    struct error refusal;
    job_init(&job, d, o);
    bool is_compared = compare_again(&job, &refusal) == 0;
    if (is_compared && sample_is_wanted(&job)) {
        sample_stored(x, all, &job);
        is_compared = compare_with_store(&job, &refusal) == 0;
    }
    if (is_compared) {
        rc = review_judge(x, &job, e);
    } else if (!x->is_start) { /* a start compares again, and refuses then */
        *e = refusal;
        rc = refusal.code;
    }
    if (rc == 0 && is_compared && x->is_asked && !x->keeps && x->decided.kept_from > 0) {
        log_info(REVIEW_NOTHING_TO_REBUILD);
    }
    if (rc == 1) {
        changes_log_states(&job);
        x->plan.max = REBUILD_PLAN_BYTES_MAX;
        rc = store_folder_settle(d->store, e); /* it is opened again for the takeover */
        rc = rc == 0 ? rebuild_plan_make(&job, &x->plan, e) : rc;
    }
    job_close(&job);
    return rc;
}
