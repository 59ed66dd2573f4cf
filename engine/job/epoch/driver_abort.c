#include "job/epoch/driver_abort.h"

#include "base/backoff.h"
#include "base/check.h"
#include "base/log.h"
#include "job/past/past.h"

void driver_fail(struct driver *d, const struct error *e)
{
    check(driver_has_epoch(d) || d->status == DRIVER_ENDED || d->ahead.state == AHEAD_DISCARDED);
    if (d->status != DRIVER_ENDED || error_is_fatal(e->code)) {
        driver_drop(d);
        d->callbacks.failed(d->callbacks.context, e);
    }
}

void driver_end_epoch(struct driver *d, enum driver_end why)
{
    check(driver_has_epoch(d) || d->status == DRIVER_ENDED);
    check(!driver_is_in_background(d));
    d->status = DRIVER_ENDED;
    ahead_discard(&d->ahead);
    d->callbacks.idle(d->callbacks.context, why);
}

void driver_abandon(struct driver *d)
{
    check(driver_has_epoch(d) && !driver_is_in_background(d));
    if (d->status == DRIVER_RUNNING) {
        d->status = DRIVER_ABANDONED;
        ahead_discard(&d->ahead);
        rerun_abandon(&d->epoch, &d->pool);
    }
}

void driver_rerun_or_fail(struct driver *d, const struct error *e)
{
    check(driver_has_epoch(d) && !driver_is_in_background(d));
    bool is_full = d->ahead.state == AHEAD_NONE && rejects_is_full(&d->commit.rejects);
    if (is_full && !error_is_fatal(e->code)) {
        driver_abandon(
            d); /* run_again ends the job, once all workers have reported their reasons */
    } else if (e->code != MILL_ENOSPC) {
        driver_fail(d, e);
    } else if (d->job->options.share != NULL) { /* waiting would block this instance's shards */
        struct error full;
        error_set(&full, MILL_EIO,
                  "%s; other instances take over. Free disk space, and start this one again",
                  e->message);
        driver_fail(d, &full);
    } else {
        driver_abandon(d);
        d->status = DRIVER_WAITS_FOR_SPACE;
        rerun_report_full(&d->rerun, e);
        (void)past_make_room(d->job->data->past, e);
        driver_hold_sources(d);
        d->callbacks.wake_at(d->callbacks.context,
                             clock_elapsed(&d->clock) + BACKOFF_DISK_FULL_MS * 1000);
    }
}

void driver_rerun_without(struct driver *d, const struct task *t)
{
    check(driver_has_epoch(d) && t->rc == MILL_EDEADLINE);
    uint32_t strikes_max = d->job->graph->options.max_strikes;
    struct error e;
    if (rerun_strike(&d->rerun, strikes_max, d->commit.ratio.on_probation, &t->error, &e) != 0) {
        if (!d->commit.retry.is_on || job_reads_recorded(d->job)) {
            driver_fail(d, &e);
            return;
        }
        d->commit.retry.error = e; /* only the retry ends */
    }
    driver_abandon(d);
    const struct host_skip *expired = &d->pool.workers[t->worker].host->failure.expired;
    if (commit_leave_out(&d->commit, &d->epoch, expired, &e) == 0) {
        log_warn("%s; the batch is run again without it", t->error.message);
    } else {
        driver_rerun_or_fail(d, &e);
    }
    pool_pin(&d->pool, t->worker, pool_task(TASK_RENEW));
}

void driver_give_way(struct driver *d)
{
    check(driver_has_epoch(d) && d->pool.out == 0);
    struct error e;
    if (d->commit.retry.is_on) { /* the skips would hit records of the next epoch */
        skips_clear(&d->commit.skips);
    }
    input_abandon(&d->input);
    driver_hold_sources(d);
    if (delta_begin(&d->commit.delta, d->epoch.number, &e) != 0) { /* another driver may go on */
        driver_fail(d, &e);
    } else {
        driver_end_epoch(d, d->goal == DRIVER_GOAL_STOP ? DRIVER_DROPPED : DRIVER_GAVE_WAY);
    }
}
