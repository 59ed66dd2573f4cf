#include "epoch/driver.h"

#include "base/backoff.h"
#include "base/log.h"
#include "epoch/rejects_text.h"

/* --- ending --- */

void driver_drop(struct driver *d)
{
    d->is_over = true;
    pool_cancel(&d->pool);
    pool_hurry(&d->pool);
}

static void fail(struct driver *d, const struct error *e)
{
    if (!d->is_over || error_is_fatal(e->code)) {
        driver_drop(d);
        d->callbacks.failed(d->callbacks.context, e);
    }
}

static void end(struct driver *d, enum driver_end why)
{
    d->is_over = true;
    d->callbacks.idle(d->callbacks.context, why);
}

/* --- running an epoch again --- */

static void abandon(struct driver *d)
{
    rerun_abandon(&d->rerun, &d->epoch, &d->pool);
}

/* The epoch cannot be committed as it is: run it again when the disk has room, or end the job. */
static void retry(struct driver *d, const struct error *e)
{
    if (rejects_is_full(&d->commit.rejects) && !error_is_fatal(e->code)) {
        abandon(d); /* the main reason is known when no task is out */
    } else if (e->code != MILL_ENOSPC) {
        fail(d, e);
    } else if (d->job->options.share != NULL) { /* waiting would hold up its shards */
        struct error full;
        error_set(&full, MILL_EIO,
                  "%s; other instances take over. Make room, and start this one again", e->message);
        fail(d, &full);
    } else {
        abandon(d);
        rerun_wait_for_space(&d->rerun, e);
        d->was_held = true;
        d->callbacks.wake_at(d->callbacks.context,
                             clock_elapsed(&d->clock) + BACKOFF_DISK_FULL_MS * 1000);
    }
}

/* A call ran past its deadline: run the epoch without that element, in a fresh Lua state. */
static void retry_without(struct driver *d, const struct task *t)
{
    uint32_t strikes_max = d->job->graph->options.max_strikes;
    struct error e;
    if (rerun_strike(&d->rerun, strikes_max, d->commit.ratio.on_probation, &t->error, &e) != 0) {
        fail(d, &e);
        return;
    }
    abandon(d);
    const struct host_skip *expired = &d->pool.workers[t->worker].host->failure.expired;
    if (commit_leave_out(&d->commit, &d->epoch, expired, &e) == 0) {
        log_warn("%s; the epoch is run again without it", t->error.message);
    } else {
        retry(d, &e);
    }
    pool_pin(&d->pool, t->worker, pool_task(TASK_RENEW));
}

/* A run of the epoch: the first, or another one. */
static int attempt(struct driver *d, struct error *e)
{
    d->rerun.is_wanted = false;
    input_begin(&d->input);
    int rc = commit_begin(&d->commit, &d->epoch, d->rerun.is_replay, e);
    if (rc == 0) {
        epoch_begin(&d->epoch);
    }
    return rc;
}

static void on_committed(struct driver *d);

/* No task is out, and the disk may have room. */
static void run_again(struct driver *d)
{
    struct commit *c = &d->commit;
    struct error e;
    if (rejects_is_full(&c->rejects)) {
        rejects_explain_full(&c->rejects, &d->pool, d->epoch.number, &d->fault);
        end(d, DRIVER_DROPPED);
        return;
    }
    if (commit_ask(c, d->epoch.number, &e) != 0) {
        retry(d, &e);
        return;
    }
    if (c->result == COMMIT_DONE) {
        on_committed(d);
        return;
    }
    if (d->job->options.once && d->stop_wanted) { /* it would run without its input */
        end(d, DRIVER_DROPPED);
        return;
    }
    input_abandon(&d->input);
    d->rerun.is_replay = true;
    if (attempt(d, &e) != 0) {
        retry(d, &e);
    }
}

/* --- beginning --- */

static void set_times(struct driver *d)
{
    const struct job_options *o = &d->job->options;
    int64_t interval_ms = d->job->graph->options.batch_ms;
    if (o->virtual_clock) {
        d->clock.fixed_ms = epoch_time(d->last.time_ms, interval_ms, 0);
    }
    int64_t now_ms = clock_now_ms(&d->clock);
    bool stands_still = o->once && !o->virtual_clock && d->once_clock_ms != 0;
    d->once_clock_ms = stands_still ? d->once_clock_ms : now_ms;
    epoch_follow(&d->epoch, &d->last, interval_ms, now_ms, d->once_clock_ms,
                 o->capture ? 0 : d->job->data->store_id);
}

/* The job ends when everything that there is now is committed. */
static bool ends(const struct driver *d)
{
    const struct job *job = d->job;
    return job->options.once || sources_have_ended(job->sources, job->graph->source_count);
}

static bool cuts_by_time(const struct driver *d)
{
    const struct job_options *o = &d->job->options;
    return !o->virtual_clock && (!o->once || o->cut_by_time) && !d->rerun.is_replay;
}

/* Without input an epoch may still have rows to show, something to store, or windows to close.
 * @return 1, 0, or an error of the store */
static int is_needed(const struct driver *d, struct error *e)
{
    if (job_has_hidden_rows(d->job) || d->job->changes.is_decided ||
        input_wants_commit(&d->input)) {
        return 1;
    }
    return d->job->options.keep_open ? 0 : stages_have_windows(&d->stages, e);
}

int driver_begin(struct driver *d, struct error *e)
{
    const struct job_options *o = &d->job->options;
    bool is_first = d->epochs_run == 0;
    set_times(d);
    if (!o->once && !is_first) {
        side_tables_poll(d->job->sides);
    }
    int rc = input_plan(&d->input, clock_now_ms(&d->clock),
                        is_first || o->once || job_has_new_source(d->job), e);
    if (rc != 0) {
        return rc;
    }
    if (ends(d) && d->input.planned_bytes == 0) {
        rc = is_needed(d, e);
        if (rc <= 0) {
            return rc;
        }
    }
    d->is_over = false;
    d->rerun.is_replay = false;
    d->rerun.strikes = 0;
    timing_begin(&d->timing, &d->clock);
    /* An epoch that the clock cuts may leave some of its plan: end_handing_out checks that. */
    bool takes_all = ends(d) && !cuts_by_time(d) && input_is_drained(&d->input);
    d->epoch.is_last = d->stop_wanted || takes_all;
    rc = attempt(d, e);
    if (rc == 0 && cuts_by_time(d)) {
        int64_t interval_ms = d->job->graph->options.batch_ms;
        int64_t due_us = timing_set_due(&d->timing, interval_ms, &d->clock);
        d->callbacks.wake_at(d->callbacks.context, due_us);
    }
    return rc == 0 ? 1 : rc;
}

/* --- handing out --- */

static void cut(struct driver *d)
{
    if (d->epoch.phase == EPOCH_FILLING) {
        timing_cut(&d->timing, &d->clock);
        epoch_cut(&d->epoch);
    }
}

/* All that can be handed out now is. @return false when more may come */
static bool end_handing_out(struct driver *d)
{
    bool is_drained = ends(d) && input_is_drained(&d->input);
    if (input_is_waiting(&d->input) || (cuts_by_time(d) && !is_drained)) {
        return false;
    }
    bool is_empty = ends(d) && d->input.handed_blocks == 0 && !d->rerun.is_replay;
    if (is_empty && is_needed(d, NULL) <= 0) {
        end(d, DRIVER_FINISHED); /* what was planned did not come */
        return false;
    }
    d->epoch.is_last = d->epoch.is_last || is_drained;
    cut(d);
    return true;
}

/* What other instances have sent comes first, so a backlog of it holds the sources back.
 * @return as input_hand_out */
static int take_input(struct driver *d, struct error *e)
{
    struct exchange *x = d->commit.exchange;
    int rc = x == NULL || d->rerun.is_replay ? 0 : x->ops->take(x, e);
    if (rc != 0 || (x != NULL && x->ops->is_draining(x))) {
        d->was_held = true;
        return rc == 0 ? INPUT_IS_THROUGH : rc == 1 ? INPUT_IS_FULL : rc;
    }
    uint64_t bytes_max = cuts_by_time(d) ? d->job->graph->options.batch_bytes : UINT64_MAX;
    return input_hand_out(&d->input, &d->pool, &d->epoch, bytes_max, e);
}

/* @return false: nothing to do until a worker, a source or the clock says so */
static bool hand_out(struct driver *d)
{
    struct error e;
    int rc = d->stop_wanted ? INPUT_IS_FULL : take_input(d, &e);
    if (rc < 0) {
        retry(d, &e);
    } else if (rc == INPUT_IS_THROUGH) {
        return end_handing_out(d);
    } else if (rc == INPUT_IS_FULL) {
        cut(d);
    }
    return rc == INPUT_IS_FULL;
}

/* --- the end of an epoch --- */

static void on_committed(struct driver *d)
{
    const struct commit *c = &d->commit;
    (void)commit_done(&d->commit, &d->fault);
    epoch_note(&d->last, &d->epoch, !c->is_unstored);
    d->rerun = (struct rerun){.strikes = d->rerun.strikes};
    d->was_held = false;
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
    epoch_work_done(&d->epoch);
    if (d->commit.result == COMMIT_DONE) {
        on_committed(d);
        return;
    }
    if (d->commit.error.code == MILL_EDOWN && commit_ask(&d->commit, d->epoch.number, NULL) == 0) {
        end(d, DRIVER_LOST);
        return;
    }
    retry(d, &d->commit.error);
    driver_on(d);
}

static void on_prepared(struct driver *d)
{
    struct error e;
    epoch_work_done(&d->epoch);
    if (d->commit.error.code != 0) {
        retry(d, &d->commit.error);
    } else if (commit_sum_up(&d->commit, &d->epoch, &d->input.read, &e) != 0) {
        fail(d, &e);
    }
    driver_on(d);
}

void driver_work(struct driver *d)
{
    if (d->epoch.phase == EPOCH_PREPARING) {
        commit_prepare(&d->commit, &d->epoch);
    } else {
        commit_write(&d->commit, &d->epoch);
    }
}

void driver_worked(struct driver *d)
{
    d->is_in_background = false;
    if (d->epoch.phase == EPOCH_COMMITTING) {
        on_written(d);
    } else if (!d->is_over) {
        on_prepared(d);
    }
}

static void run_in_background(struct driver *d)
{
    d->is_in_background = true;
    epoch_work_posted(&d->epoch);
    d->callbacks.run_in_background(d->callbacks.context);
}

/* All input was read: move event time. @return true: there was none, and the epoch has ended before
 * its stages */
static bool end_input(struct driver *d)
{
    const struct job_options *o = &d->job->options;
    struct commit *c = &d->commit;
    /* Time in which the engine was down or held its sources back does not count. */
    bool was_at_work = d->epochs_run > 0 && !d->was_held;
    int64_t elapsed_ms = was_at_work ? d->epoch.clock_ms - d->last.clock_ms : 0;
    bool closes_all = ends(d) && !o->keep_open && d->epoch.is_last && !d->stop_wanted;
    times_advance(&c->times, &d->pool, &d->input.read, elapsed_ms, closes_all);
    if (d->input.handed_blocks > 0 || d->epoch.stage > 0) {
        return false;
    }
    d->callbacks.save_input(d->callbacks.context);
    if (!commit_is_needless(c, &d->epoch) || !stages_rest(&d->stages, d->epoch.clock_ms)) {
        return false;
    }
    commit_skip(c);
    (void)commit_sum_up(c, &d->epoch, &d->input.read, NULL);
    epoch_end_early(&d->epoch);
    on_committed(d);
    return true;
}

/* --- driving --- */

static void take_failed(struct driver *d, struct task *t)
{
    bool is_refused = t->kind == TASK_BLOCK && t->rc == MILL_EREFUSED;
    rejects_say_place(d->job, &t->at, &t->error);
    if (t->rc == MILL_EDEADLINE) {
        retry_without(d, t);
    } else if (t->kind == TASK_RENEW) {
        fail(d, &t->error);
    } else if (is_refused && source_leave_out(d->job->sources, &t->block, &t->error)) {
        abandon(d); /* a file was cut while it was read: the epoch runs without it */
    } else {
        retry(d, &t->error);
    }
}

static void take_task(struct driver *d, struct task *t)
{
    if (t->kind == TASK_BLOCK && t->rc == 0 && !d->rerun.is_wanted) {
        input_block_done(&d->input, &t->block, &t->done);
    }
    if (t->kind == TASK_BLOCK) {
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
    if (d->rerun.is_wanted) {
        bool is_quiet = d->pool.out == 0 && !d->is_in_background && !d->rerun.waits_for_space;
        if (is_quiet) {
            run_again(d);
        }
        return is_quiet;
    }
    switch (epoch_next(&d->epoch)) {
    case EPOCH_HAND_OUT:
        return hand_out(d);
    case EPOCH_RUN_STAGE:
        if (end_input(d)) {
            return false;
        }
        stages_post(&d->stages, &d->epoch);
        return true;
    case EPOCH_PREPARE:
        if (end_input(d)) {
            return false;
        }
        times_end_stages(&d->commit.times, &d->pool);
        d->callbacks.save_input(d->callbacks.context);
        run_in_background(d);
        return false;
    case EPOCH_COMMIT:
        run_in_background(d);
        return false;
    case EPOCH_WAIT:
    case EPOCH_FINISH:
        break;
    }
    return false;
}

void driver_on(struct driver *d)
{
    struct task *next = NULL;
    for (struct task *t = pool_take_done(&d->pool); t != NULL; t = next) {
        next = t->next;
        if (!d->is_over) {
            take_task(d, t);
        }
        pool_task_free(t);
    }
    while (!d->is_over && do_next(d)) {
    }
}

void driver_wake(struct driver *d)
{
    if (d->rerun.waits_for_space) {
        d->rerun.waits_for_space = false;
    } else if (cuts_by_time(d)) {
        cut(d);
    }
    driver_on(d);
}

void driver_stop(struct driver *d)
{
    bool is_computing = d->epoch.phase < EPOCH_PREPARING;
    d->stop_wanted = true;
    if (d->is_over) {
        return;
    }
    if (is_computing && d->job->options.once) {
        driver_drop(d);
        end(d, DRIVER_DROPPED);
        return;
    }
    if (is_computing) {
        d->epoch.is_last = true;
        epoch_cut(&d->epoch);
    }
    if (d->rerun.waits_for_space) {
        end(d, DRIVER_DROPPED);
        return;
    }
    driver_on(d);
}
