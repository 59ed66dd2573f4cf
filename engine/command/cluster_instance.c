#include "command/cluster_instance.h"

#include <inttypes.h>

#include "base/log.h"
#include "change/reload/candidate.h"
#include "change/reload/reload.h"
#include "change/reload/withdrawal.h"
#include "job/start/key_forms.h"

/* --- reloads that no client has asked for --- */

static void report(const struct runner *r, uint64_t epoch, const struct error *e,
                   enum log_level level)
{
    if (e == NULL) {
        log_info("%s: reloaded, from batch %" PRIu64 " on", r->now->job.options.share->label,
                 epoch);
    } else {
        log_text(level, e->message);
    }
}

/* An instance that is leaving does not report to the agreement. */
static void on_foreign_ended(void *context, uint64_t epoch, const struct error *e)
{
    struct runner *r = context;
    if (runner_is_ending(r)) {
        return;
    }
    const struct vote_script *withdrawn =
        e != NULL ? NULL : agreement_withdrawal(r->agreement, r->now->job.options.basis.round);
    bool only_drains = agreement_current(r->agreement)->fault != NULL;
    if (withdrawn != NULL && !only_drains) {
        withdrawal_report_of_cluster(r, withdrawn, epoch);
    } else if (!only_drains) {
        report(r, epoch, e, LOG_INFO);
    }
    agreement_loaded(r->agreement, e);
}

static void load_foreign(void *context, const struct vote_script *s, bool is_current)
{
    struct runner *r = context;
    const char *which = s->fault != NULL    ? "withdrawn script, to finish the records in flight"
                        : s->withdraws != 0 ? "previous script"
                                            : "script of another instance";
    log_info("%s: loading the %s", r->now->job.options.share->label, which);
    struct reload_given given = {&s->text, .round = s->round, .withdraws = s->withdraws,
                                 .is_foreign = true, .skips_trial = is_current};
    reload_begin_given(r, given,
                       &(struct reload_watcher){r, reload_log_line, NULL, on_foreign_ended, NULL});
}

static void on_own_ended(void *context, uint64_t epoch, const struct error *e)
{
    struct runner *r = context;
    if (!runner_is_ending(r)) {
        report(r, epoch, e, LOG_ERROR);
        agreement_hold_input(r->agreement, false);
    }
}

/* --- opening the job --- */

static int open_job(struct runner *r, const struct job_options *o, bool imposes, struct error *e)
{
    struct driver_callbacks callbacks = runner_callbacks(r);
    struct job_options options = *o;
    options.is_agreed = !imposes;
    options.basis =
        agreement_basis(r->agreement, imposes ? 0 : agreement_current(r->agreement)->round);
    int rc = script_run_open(r->now, &r->data, &options, &callbacks, e);
    rc = rc == 0 && imposes ? key_forms_check(&r->now->job, e) : rc;
    return rc == 0 ? agreement_begin(r->agreement, &r->now->job, imposes, e) : rc;
}

static void destroy_candidate(void *owner)
{
    candidate_close(owner);
    memory_free(owner);
}

static int open_foreign(struct runner *r, const struct job_options *own,
                        const struct source_text *script, struct error *e)
{
    struct job_options options = *own;
    struct candidate *b = r->now->owner = memory_zero(1, sizeof *b);
    r->now->closed = destroy_candidate;
    int rc = candidate_open(b, own, e);
    if (rc == 0) {
        candidate_push_given(b, own->source, script, true);
        rc = candidate_load(b, &options, e);
    }
    options.overrides = own->overrides;
    return rc == 0 ? open_job(r, &options, false, e) : rc;
}

/* The cluster's script only finishes the records that are on their way. */
static int open_and_reload(struct runner *r, const struct job_options *o,
                           const struct source_text *current, struct error *e)
{
    log_info("%s: %s is new, so all instances reload. If the previous script can no longer run, "
             "add --adopt %s",
             o->share->label, o->source->path, o->source->path);
    struct job_options undecided = *o;
    undecided.overrides = NULL;
    int rc = open_foreign(r, &undecided, current, e);
    if (rc == 0) {
        agreement_hold_input(r->agreement, true);
        reload_begin_given(r, (struct reload_given){o->source, .overrides = o->overrides},
                           &(struct reload_watcher){r, reload_log_line, NULL, on_own_ended, NULL});
    }
    return rc;
}

static bool is_adopted(const struct job_options *o)
{
    struct override *c = overrides_find_path(o->overrides, OVERRIDE_ADOPT, o->source->path);
    if (c != NULL) {
        c->is_taken = true;
        log_warn("%s switches to %s without a vote; it gets the records that the previous script "
                 "left between operators",
                 o->share->label, o->source->path);
    }
    return c != NULL;
}

static int open_by_vote(struct runner *r, const struct job_options *o, struct error *e)
{
    const struct vote *b = agreement_vote(r->agreement);
    uint64_t hash = vote_hash(o->source);
    if (hash == b->current.hash || b->current.round == 0 || is_adopted(o)) {
        return open_job(r, o, hash != b->current.hash, e);
    }
    if (!vote_has_passed(b, hash)) {
        return open_and_reload(r, o, &b->current.text, e);
    }
    if (b->current.withdraws != 0 && vote_script_of(b, b->current.withdraws)->hash == hash) {
        log_warn("%s has withdrawn %s, so this instance runs the previous script; `tidemill "
                 "reload` runs the file anyway",
                 o->share->label, o->source->path);
    } else {
        log_warn(
            "%s has had a reload or an undo since %s, so this instance runs the cluster's script; "
            "`tidemill reload` brings all instances back to the file",
            o->share->label, o->source->path);
    }
    return open_foreign(r, o, &b->current.text, e);
}

/* --- waiting for the brokers --- */

static void end_wait(void *context)
{
    uv_stop(context);
}

/* The runner has no job yet, so the loop must not call the runner's callbacks. */
static int wait_for_vote(struct runner *r, struct error *e)
{
    struct loop_calls calls = r->loop.calls;
    r->loop.calls = (struct loop_calls){&r->loop.uv, .notified = end_wait};
    loop_hear_signals(&r->loop);
    int rc = 0;
    while (rc == 0 && agreement_vote(r->agreement) == NULL) {
        uv_run(&r->loop.uv, UV_RUN_DEFAULT);
        r->ending.stop_wanted = r->loop.was_signalled;
        rc = r->ending.stop_wanted ? error_set(e, MILL_ESTOPPED, "the job was stopped")
                                   : agreement_poll(r->agreement, e);
    }
    r->loop.calls = calls;
    return rc;
}

int instance_open(struct runner *r, const struct job_options *options, struct error *e)
{
    struct agreement_calls calls = {{runner_callbacks(r).notify, r}, load_foreign};
    int rc = agreement_open(&r->agreement, options->share, calls, e);
    rc = rc == 0 ? wait_for_vote(r, e) : rc;
    return rc == 0 ? open_by_vote(r, options, e) : rc;
}
