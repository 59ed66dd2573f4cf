#include "runtime/run/runner_callbacks.h"

#include "base/clock.h"
#include "base/memory.h"
#include "runtime/control/backup.h"
#include "runtime/run/output_figures.h"
#include "runtime/run/recent_file.h"
#include "runtime/run/runner_internal.h"

#define SAVE_RECENT_US 60000000
#include "runtime/run/service/service.h"

/* --- callbacks of the driver --- */

static void run_in_background(void *context)
{
    loop_run_in_background(&((struct runner *)context)->loop);
}

static void wake_at(void *context, int64_t at_us)
{
    loop_wake_at(&((struct runner *)context)->loop, at_us);
}

void runner_notify(void *context)
{
    loop_notify(&((struct runner *)context)->loop);
}

static void save_input(void *context)
{
    struct runner *r = context;
    receivers_save(&r->receivers);
}

/* The statistics read the workers' Lua states here: with a backlog, workers are idle only now. */
static bool may_fill_ahead(void *context)
{
    struct runner *r = context;
    const struct driver *d = &r->now->driver;
    stats_look_at_code(&r->now->stats, d);
    return !r->is_stepping && !r->is_paused && r->state_call.call == NULL && r->retry == NULL &&
           !runner_wants_sync(r) && !runner_is_awaited(r) &&
           !handover_is_on_probation(&r->handover) &&
           !publishing_holds_input(&r->publishing, d->epoch.number);
}

static void on_committed(void *context, const struct epoch_report *report)
{
    struct runner *r = context;
    r->is_batch_due = false;
    r->committed_ms = clock_now_ms(&clock_machine);
    memory_give_back(&r->gave_back_us);
    retry_run_count(r->retry, &r->now->driver, true);
    if (r->backup != NULL) {
        backup_serve(&r->data, r->backup);
        r->backup = NULL;
    }
    if (!ending_has_fault(&r->ending)) {
        fallback_expire(&r->fallbacks);
    }
    if (handover_is_on_probation(&r->handover)) {
        handover_end(&r->handover);
    }
    publishing_start(&r->publishing);
    if (report->records > 0 && clock_elapsed_us() >= r->saves_us) {
        r->saves_us = clock_elapsed_us() + SAVE_RECENT_US;
        recent_file_save(&r->now->job, &r->recent);
    }
    stats_add(&r->now->stats, &r->now->driver, report);
    growth_note(&r->notes.growth, &r->now->driver, report);
    if (job_captures(&r->now->job)) {
        capture_rows(&r->now->driver.commit, r->options.on_rows, r->options.context);
    }
    if (r->options.on_epoch != NULL) {
        r->options.on_epoch(r->options.context, report);
    }
    events_completed(&r->now->events, report, &r->now->driver.commit.rejects.epoch);
    if (r->ending.end == RUNNER_RUNS) {
        runner_after_epoch(r);
    }
}

static void on_idle(void *context, enum driver_end why)
{
    struct runner *r = context;
    retry_run_count(r->retry, &r->now->driver, false);
    if (handover_is_on_probation(&r->handover) && ending_has_fault(&r->ending)) {
        runner_fail_script(r, &r->now->driver.fault);
        return;
    }
    if (ending_has_fault(&r->ending) && runner_withdraw(r)) {
        return;
    }
    bool goes_on = why == DRIVER_LOST || why == DRIVER_GAVE_WAY;
    if (goes_on && !r->ending.stop_wanted && r->ending.end == RUNNER_RUNS) {
        runner_begin_next_epoch(r);
        return;
    }
    runner_finish(r, why == DRIVER_FINISHED ? RUNNER_FINISHED : RUNNER_STOPPED);
}

struct driver_callbacks runner_callbacks(struct runner *r)
{
    return (struct driver_callbacks){
        .context = r,
        .run_in_background = run_in_background,
        .wake_at = wake_at,
        .notify = runner_notify,
        .save_input = save_input,
        .may_fill_ahead = may_fill_ahead,
        .committed = on_committed,
        .idle = on_idle,
        .failed = runner_fail_epoch,
    };
}

/* --- callbacks of the event loop and of publishing --- */

static void on_published(void *context)
{
    struct runner *r = context;
    output_figures_warn(r->now);
    if (handover_has_failed(&r->handover)) {
        runner_go_back(r);
    } else if (r->ending.next != RUNNER_RUNS) {
        ending_begin(&r->ending, r->ending.next);
    } else {
        runner_go_on(r);
    }
}

static bool may_write(void *context)
{
    const struct runner *r = context;
    const struct driver *d = &r->now->driver;
    return r->data.store != NULL && !driver_is_in_background(d) &&
           d->commit.result != COMMIT_UNKNOWN && !d->commit.delta.has_failed;
}

static void work(void *context)
{
    struct runner *r = context;
    driver_work(&r->now->driver);
    memory_give_back(&r->gave_back_us);
}

static void on_worked(void *context)
{
    struct runner *r = context;
    driver_worked(&r->now->driver);
    runner_update_receivers(r);
    if (handover_has_failed(&r->handover)) {
        runner_go_back(r);
    } else if (ending_has_fault(&r->ending)) { /* another script may wait for this work */
        loop_notify(&r->loop);
    }
}

/* A rebalance waits for every instance, even an instance that is paused or has a long interval. */
static void hear_cluster(struct runner *r)
{
    struct error e;
    if (!runner_is_ending(r) && agreement_poll(r->agreement, &e) != 0) {
        runner_fail_job(r, &e);
    } else if (!runner_is_ending(r) && agreement_has_ended(r->agreement)) {
        runner_stop(r);
    } else if (!r->waits_to_begin && cluster_must_reassign(r->cluster)) {
        driver_wake(&r->now->driver);
    } else if (r->waits_to_begin && runner_poll_cluster(r)) {
        runner_go_on(r);
    }
}

void runner_on_news(void *context)
{
    struct runner *r = context;
    if (r->ending.end == RUNNER_RUNS) {
        runner_set_on_down(r);
        driver_on(&r->now->driver);
        runner_update_receivers(r);
        (void)runner_serve_state_call(r);
    }
    if (r->cluster != NULL && r->ending.end == RUNNER_RUNS && !handover_has_failed(&r->handover)) {
        hear_cluster(r);
    }
    if (handover_has_failed(&r->handover)) {
        runner_go_back(r);
    } else if (runner_is_awaited(r)) {
        runner_go_on(r);
    } else if (ending_has_fault(&r->ending) && r->waits_to_begin && r->reloads == NULL &&
               r->cluster == NULL && !runner_is_ending(r)) { /* no script has taken over */
        runner_after_epoch(r);
    }
    runner_hurry(r);
}

static void on_wake(void *context)
{
    struct runner *r = context;
    if (r->ending.end == RUNNER_RUNS) {
        driver_wake(&r->now->driver);
        runner_update_receivers(r);
    }
}

static void on_signal(void *context)
{
    struct runner *r = context;
    if (r->ending.stop_wanted && !r->options.is_supervised) {
        service_end_at_once();
    }
    runner_stop(r);
}

void runner_open_loop(struct runner *r)
{
    struct loop_calls calls = {
        .context = r,
        .work = work,
        .worked = on_worked,
        .notified = runner_on_news,
        .woken = on_wake,
        .signalled = on_signal,
    };
    loop_open(&r->loop, &calls);
    uv_timer_init(&r->loop.uv, &r->tick_timer);
    r->tick_timer.data = r;
    r->publishing = (struct publishing){.job = &r->now->job,
                                        .context = r,
                                        .published = on_published,
                                        .failed = runner_fail_script,
                                        .may_write = may_write,
                                        .is_awaited = &r->waits_to_begin,
                                        .loop = &r->loop.uv};
    publishing_init(&r->publishing);
    r->ending = (struct ending){.now = &r->now, .publishing = &r->publishing, .loop = &r->loop.uv};
    ending_init(&r->ending);
    r->handover =
        (struct handover){.now = &r->now, .receivers = &r->receivers, .publishing = &r->publishing};
}
