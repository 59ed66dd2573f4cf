/*
 * Moves a running epoch through its phases: takes the tasks that workers have finished, posts the
 * next ones, and has the epoch committed. driver_on is the entry, after each event.
 */
#include "base/check.h"
#include "job/epoch/driver_abort.h"
#include "job/epoch/driver_begin.h"
#include "job/epoch/driver_input.h"
#include "job/epoch/rejects_text.h"

#define STOP_ASKING_US 3000000 /* after driver_stop */

/* --- the end of an epoch --- */

static void on_committed(struct driver *d)
{
    check(driver_is_running_or_ended(d) || d->status == DRIVER_ABANDONED);
    check(d->epoch.phase == EPOCH_DONE && !driver_is_in_background(d));
    if (d->status != DRIVER_ENDED) {
        d->status = DRIVER_IDLE;
    }
    const struct commit *c = &d->commit;
    if (commit_done(&d->commit, &d->fault) != 0) {
        ahead_discard(&d->ahead);
    }
    epoch_note(&d->last, &d->epoch, !c->is_unstored);
    d->rerun = (struct rerun){.strikes = d->rerun.strikes};
    d->sources = DRIVER_SOURCES_READ;
    d->timing.has_rest = d->timing.is_short || (d->timing.has_rest && c->retry.is_on);
    d->epochs_run++;
    d->total_records += c->record.records;
    struct epoch_report report = {
        .epoch = c->record.number,
        .time_ms = c->record.time_ms,
        .records = c->record.records,
        .sum = c->totals,
        .processing_us = timing_end(&d->timing, &d->clock),
        .scheduling_us = d->timing.scheduling_us,
        .total_records = d->total_records,
    };
    d->callbacks.committed(d->callbacks.context, &report);
}

static void on_written(struct driver *d)
{
    check(driver_is_running_or_ended(d) && d->epoch.phase == EPOCH_COMMITTING);
    epoch_work_done(&d->epoch);
    if (d->commit.result == COMMIT_DONE) {
        on_committed(d);
        return;
    }
    if (d->commit.error.code == MILL_EDOWN && commit_ask(&d->commit, d->epoch.number, NULL) == 0) {
        driver_end_epoch(d, DRIVER_LOST);
        return;
    }
    if (d->status == DRIVER_ENDED) {
        driver_fail(d, &d->commit.error);
    } else {
        driver_rerun_or_fail(d, &d->commit.error);
    }
    driver_on(d);
}

static void on_prepared(struct driver *d)
{
    check(d->status == DRIVER_RUNNING && d->epoch.phase == EPOCH_PREPARING);
    struct error e;
    epoch_work_done(&d->epoch);
    if (d->commit.error.code != 0) {
        driver_rerun_or_fail(d, &d->commit.error);
    } else if (commit_sum_up(&d->commit, &d->epoch, &d->input.read, &e) != 0) {
        driver_fail(d, &e);
    }
    driver_on(d);
}

/* The coordinator may change the status and the goal meanwhile, so this function must not read
 * them. */
void driver_work(struct driver *d)
{
    check(driver_is_in_background(d));
    if (d->background == DRIVER_BACKGROUND_PREPARING) {
        commit_prepare(&d->commit, &d->epoch);
    } else {
        commit_write(&d->commit, &d->epoch);
    }
}

void driver_worked(struct driver *d)
{
    driver_check_states(d);
    check(driver_is_in_background(d));
    d->background = DRIVER_BACKGROUND_NONE;
    if (d->epoch.phase == EPOCH_COMMITTING) {
        on_written(d);
    } else if (d->status != DRIVER_ENDED) {
        on_prepared(d);
    }
}

static void run_in_background(struct driver *d, enum driver_background work)
{
    check(driver_is_running_or_ended(d) && !driver_is_in_background(d));
    d->background = work;
    epoch_work_posted(&d->epoch);
    d->callbacks.run_in_background(d->callbacks.context);
}

/* Event time advances before the first stage, or before the commit of a job without stages. The
 * sources must have confirmed their input by then. */
static bool waits_for_sources(struct driver *d)
{
    return d->epoch.stage == 0 && !input_confirm(&d->input);
}

/* Call when all input was read: advance event time.
 * @return true: there was nothing to do, and the epoch has ended before its stages */
static bool end_input(struct driver *d)
{
    check(d->status == DRIVER_RUNNING && epoch_is_quiet(&d->epoch));
    struct commit *c = &d->commit;
    int64_t elapsed_ms = driver_watched_ms(d);
    bool closes_all = driver_ends_with_input(d) && !d->job->options.keep_open &&
                      d->epoch.kind == EPOCH_END_OF_INPUT && d->goal == DRIVER_GOAL_CONTINUE;
    if (c->recorded.batch != NULL) {
        elapsed_ms = c->recorded.batch->elapsed_ms;
        closes_all = c->recorded.batch->closes_all;
    }
    struct outages_epoch ended = {&d->input, c->recorded.batch, d->epoch.clock_ms, elapsed_ms};
    times_advance(&c->times, &d->pool, ended, closes_all);
    recording_end_input(&c->recording, elapsed_ms, closes_all);
    if (c->recorded.batch == NULL) {
        bool is_last = epoch_is_last(&d->epoch) || (job_has_manual_clock(d->job) && !c->has_sequel);
        silence_count(&c->silence, &c->times,
                      (struct silence_epoch){elapsed_ms, d->input.handed_blocks > 0, is_last});
    }
    if (d->input.handed_blocks > 0 || d->epoch.stage > 0) {
        return false;
    }
    d->callbacks.save_input(d->callbacks.context);
    if (!commit_is_needless(c, &d->epoch) || !stages_rest(&d->stages, &d->epoch)) {
        return false;
    }
    commit_skip(c);
    (void)commit_sum_up(c, &d->epoch, &d->input.read, NULL);
    recording_offer(&c->recording, &d->epoch, false);
    epoch_end_early(&d->epoch);
    on_committed(d);
    return true;
}

/* --- driving --- */

/* Run an abandoned epoch again, unless its failed write took effect after all. */
static void run_again(struct driver *d)
{
    check(d->status == DRIVER_ABANDONED && d->pool.out == 0);
    struct commit *c = &d->commit;
    struct error e;
    if (rejects_is_full(&c->rejects)) {
        rejects_explain_full(&c->rejects, &d->pool, d->epoch.number, &d->fault);
        driver_end_epoch(d, DRIVER_DROPPED);
        return;
    }
    if (commit_ask(c, d->epoch.number, &e) != 0) {
        driver_rerun_or_fail(d, &e);
        return;
    }
    if (c->result == COMMIT_DONE) {
        on_committed(d);
        return;
    }
    if (c->retry.is_on && c->retry.error.code != 0) {
        driver_give_way(d);
        return;
    }
    if (job_is_bounded(d->job) &&
        d->goal == DRIVER_GOAL_STOP) { /* it would run without its input */
        driver_end_epoch(d, DRIVER_DROPPED);
        return;
    }
    input_abandon(&d->input);
    d->epoch.run = EPOCH_REPLAY;
    if (d->epoch.kind == EPOCH_END_OF_INPUT && !input_is_drained(&d->input)) {
        d->epoch.kind = EPOCH_REGULAR; /* it gets only the blocks that were handed out */
    }
    if (driver_start_run(d, &e) != 0) {
        driver_rerun_or_fail(d, &e);
    }
}

static void take_failed(struct driver *d, struct task *t)
{
    check(driver_has_epoch(d) && t->rc != 0);
    bool is_refused = t->kind == TASK_BLOCK && t->rc == MILL_EREFUSED;
    rejects_say_place(d->job, &t->at, &t->error);
    if (t->rc == MILL_EDEADLINE) {
        driver_rerun_without(d, t);
    } else if (t->kind == TASK_SHARD && t->rc == MILL_EDOWN &&
               d->stages.servers[t->stage.stage] != NULL) {
        driver_give_way(d);
    } else if (t->kind == TASK_RENEW) {
        driver_fail(d, &t->error);
    } else if (is_refused && source_leave_out(d->job->sources, &t->block, &t->error)) {
        driver_abandon(d); /* a file was cut while it was read: the epoch runs without it */
    } else {
        driver_rerun_or_fail(d, &t->error);
    }
}

static void take_task(struct driver *d, struct task *t)
{
    check(driver_has_epoch(d));
    if (t->kind == TASK_BLOCK && t->rc == 0 && d->status == DRIVER_RUNNING) {
        input_block_done(&d->input, &t->block, &t->done);
    }
    if (t->kind == TASK_BLOCK || t->kind == TASK_FEED) {
        epoch_block_done(&d->epoch);
    } else if (t->kind != TASK_RENEW) {
        epoch_task_done(&d->epoch);
    }
    if (t->rc != 0) {
        take_failed(d, t);
    }
}

/* @return false: nothing can be done now */
static bool do_next(struct driver *d)
{
    check(driver_has_epoch(d));
    if (driver_is_abandoned(d)) {
        bool is_quiet = d->status == DRIVER_ABANDONED && d->pool.out == 0;
        if (is_quiet) {
            run_again(d);
        }
        return is_quiet;
    }
    if (d->ahead.state == AHEAD_BLOCKING) {
        return false;
    }
    switch (epoch_next(&d->epoch)) {
    case EPOCH_HAND_OUT:
        return driver_hand_out(d);
    case EPOCH_RUN_STAGE:
        if (waits_for_sources(d) || end_input(d)) {
            return false;
        }
        if (d->epoch.stage == 0 && stages_take_facts(&d->stages)) {
            driver_abandon(d);
        } else {
            stages_post(&d->stages, &d->epoch);
        }
        return true;
    case EPOCH_PREPARE:
        if (waits_for_sources(d) || end_input(d)) {
            return false;
        }
        times_end_stages(&d->commit.times, &d->pool);
        commit_collect(&d->commit);
        if (d->commit.retry.is_on && d->commit.retry.is_check) {
            d->commit.retry.is_checked = true;
            driver_give_way(d);
            return false;
        }
        driver_fill_ahead(d);
        d->callbacks.save_input(d->callbacks.context);
        run_in_background(d, DRIVER_BACKGROUND_PREPARING);
        return false;
    case EPOCH_COMMIT:
        run_in_background(d, DRIVER_BACKGROUND_COMMITTING);
        return false;
    case EPOCH_WAIT:
    case EPOCH_FINISH:
        break;
    }
    return false;
}

/* After a stop, --once runs no further epoch. */
static bool needs_workers(const struct driver *d)
{
    bool is_last = job_is_bounded(d->job) && d->goal == DRIVER_GOAL_STOP;
    return d->status != DRIVER_ENDED && !(is_last && d->ahead.state == AHEAD_DISCARDED);
}

static void take_tasks(struct driver *d)
{
    check(d->ahead.state == AHEAD_NONE);
    struct task *next = NULL;
    for (struct task *t = pool_take_done(&d->pool); t != NULL; t = next) {
        next = t->next;
        if (d->status != DRIVER_ENDED) {
            take_task(d, t);
        }
        pool_task_free(t);
    }
}

void driver_on(struct driver *d)
{
    driver_check_states(d);
    struct error e;
    if (d->ahead.state == AHEAD_NONE) {
        take_tasks(d);
    } else if (d->ahead.state != AHEAD_FILLING &&
               ahead_take_back(&d->ahead, needs_workers(d), &e) != 0) {
        driver_fail(d, &e);
    }
    while (driver_has_epoch(d) && do_next(d)) {
    }
}

void driver_wake(struct driver *d)
{
    driver_check_states(d);
    if (d->goal == DRIVER_GOAL_STOP) {
        stages_stop_asking(&d->stages);
    }
    if (d->status == DRIVER_WAITS_FOR_SPACE) {
        d->status = DRIVER_ABANDONED;
    } else if (d->status == DRIVER_RUNNING && driver_cuts_by_time(d)) {
        driver_cut(d);
    }
    driver_on(d);
}

void driver_hurry(struct driver *d, bool is_wanted)
{
    bool takes_input = d->status == DRIVER_RUNNING && d->epoch.phase == EPOCH_FILLING;
    if (!is_wanted) {
        d->timing.wanted_us = 0;
    } else if (takes_input && driver_cuts_by_time(d) && timing_hurry(&d->timing, &d->clock)) {
        d->callbacks.wake_at(d->callbacks.context, d->timing.due_us);
    }
}

void driver_stop(struct driver *d)
{
    driver_check_states(d);
    bool is_computing = d->epoch.phase < EPOCH_PREPARING;
    d->goal = DRIVER_GOAL_STOP;
    if (d->status == DRIVER_ENDED) {
        return;
    }
    ahead_discard(&d->ahead);
    if (!needs_workers(d)) {
        pool_hurry(&d->pool);
    }
    if (is_computing && job_is_bounded(d->job)) {
        driver_drop(d);
        driver_end_epoch(d, DRIVER_DROPPED);
        return;
    }
    if (is_computing) {
        d->epoch.kind = EPOCH_BEFORE_STOP;
        epoch_cut(&d->epoch);
    }
    if (stages_set_on_down(&d->stages, ON_DOWN_GIVES_WAY)) {
        d->callbacks.wake_at(d->callbacks.context, clock_elapsed(&d->clock) + STOP_ASKING_US);
    }
    if (d->status == DRIVER_WAITS_FOR_SPACE) {
        driver_end_epoch(d, DRIVER_DROPPED);
        return;
    }
    driver_on(d);
}
