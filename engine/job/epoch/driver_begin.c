#include "job/epoch/driver_begin.h"

#include "base/check.h"
#include "job/epoch/clock_news.h"
#include "job/epoch/recorded.h"

void driver_look_at_clock(struct driver *d)
{
    struct clock_reading now = clock_read(&d->clock);
    now = ahead_begins_at(&d->ahead, &now);
    struct job_clock_news news =
        job_clock_look(&d->commit.clock, &now, d->job->graph->options.batch_ms, &d->last);
    d->news.jump_ms += news.jump_ms;
    d->news.is_at_start = d->news.is_at_start || news.is_at_start;
    d->news.followed_ms += news.followed_ms;
}

static struct job_clock_pace pace_of(const struct driver *d)
{
    const struct graph *g = d->job->graph;
    struct job_clock_pace pace = {
        .interval_ms = g->options.batch_ms,
        .once = job_is_bounded(d->job),
        .is_virtual = job_has_own_time(d->job),
        .after_ms = d->manual_ms,
        .seed = job_captures(d->job) ? 0 : d->job->data->store_id,
    };
    for (uint32_t i = 0; i < g->stage_count; i++) {
        job_clock_add_slide(&pace, g->stages[i].every_ms);
    }
    return pace;
}

static void set_times(struct driver *d)
{
    check(driver_is_between_epochs(d));
    struct job_clock *clock = &d->commit.clock;
    struct job_clock_pace pace = pace_of(d);
    if (!pace.is_virtual) {
        driver_look_at_clock(d);
    }
    job_clock_begin(clock, &pace, &d->last, &d->epoch);
    d->epoch.time_ms =
        timing_batch_time(&d->timing, d->last.time_ms, d->epoch.time_ms, clock->now_ms);
    d->clock.fixed_ms = clock->now_ms;
    d->timing.clocked_us = clock_elapsed(&d->clock);
    d->timing.doubted_ms = clock->doubted_ms;
    d->timing.early_ms = d->epoch.early_ms;
    if (!pace.is_virtual && !pace.once) {
        bool has_read = d->epochs_run > 0 && d->sources == DRIVER_SOURCES_READ;
        timing_watch(&d->timing, has_read ? d->epoch.elapsed_ms : 0, pace.interval_ms);
    }
    input_set_clock(&d->input, clock, d->timing.frozen_ms);
}

/* A manual clock stands still while the sources are held. */
int64_t driver_watched_ms(const struct driver *d)
{
    bool was_held = d->sources == DRIVER_SOURCES_HELD && !job_has_manual_clock(d->job);
    return d->epochs_run == 0 || was_held || d->timing.was_frozen ? 0 : d->epoch.elapsed_ms;
}

void driver_fill_ahead(struct driver *d)
{
    check(d->status == DRIVER_RUNNING && !driver_is_in_background(d));
    ahead_end(&d->ahead);
    if (d->goal == DRIVER_GOAL_STOP || d->callbacks.may_fill_ahead == NULL ||
        !ahead_is_possible(&d->ahead, &d->epoch) ||
        !d->callbacks.may_fill_ahead(d->callbacks.context)) {
        return;
    }
    struct clock_reading now = clock_read(&d->clock);
    struct job_clock_pace pace = pace_of(d);
    struct job_clock clock = d->commit.clock;
    struct epoch_last last = d->last;
    struct epoch next = {.number = 0};
    epoch_note(&last, &d->epoch, true);
    if (!pace.is_virtual) {
        (void)job_clock_look(&clock, &now, pace.interval_ms, &last);
    }
    job_clock_begin(&clock, &pace, &last, &next);
    ahead_begin(&d->ahead, &next, &now);
}

/* Log jumps of the clock only when an epoch begins. A run of --once that has nothing to do stores
 * nothing, so the next run finds the same jump. */
static void say_news(struct driver *d)
{
    if (!job_captures(d->job)) {
        clock_news_say(&d->news, d->commit.clock.now_ms, &d->commit.times);
    }
    d->news = (struct job_clock_news){0};
}

bool driver_ends_with_input(const struct driver *d)
{
    const struct job *job = d->job;
    return !job_reads_recorded(job) && !d->commit.retry.is_on &&
           (job_is_bounded(job) || sources_have_ended(job->sources, job->graph->source_count));
}

bool driver_cuts_by_time(const struct driver *d)
{
    return !job_reads_recorded(d->job) && !d->commit.retry.is_on && !job_has_own_time(d->job) &&
           (!job_is_bounded(d->job) || d->job->options.cut_by_time) &&
           d->epoch.run == EPOCH_FIRST_RUN;
}

int driver_needs_empty_epoch(const struct driver *d, struct error *e)
{
    if (job_has_hidden_rows(d->job) || d->job->changes.is_decided || d->job->changes.awaits_end ||
        input_wants_commit(&d->input)) {
        return 1;
    }
    /* The clock of --once stands still, so state expires in the first epoch, or after the input
     * that was waiting. A virtual clock moves only with batches. */
    bool may_expire = d->epochs_run == 0 || lags_have_put_off(&d->commit.times.lags);
    if (may_expire && !job_has_own_time(d->job) && stages_have_expired(&d->stages, &d->epoch)) {
        return 1;
    }
    return d->job->options.keep_open ? 0 : stages_have_windows(&d->stages, e);
}

int driver_start_run(struct driver *d, struct error *e)
{
    check(d->epoch.run == EPOCH_FIRST_RUN ? driver_is_between_epochs(d)
                                          : d->status == DRIVER_ABANDONED);
    d->status = DRIVER_RUNNING;
    input_begin(&d->input);
    int rc = commit_begin(&d->commit, &d->epoch, e);
    if (rc != 0) {
        return rc;
    }
    epoch_begin(&d->epoch);
    return ahead_join(&d->ahead, &d->epoch, e);
}

static int begin(struct driver *d, struct error *e)
{
    bool is_first = d->epochs_run == 0;
    set_times(d);
    if (!job_is_bounded(d->job) && !is_first && side_tables_poll(d->job->sides)) {
        ahead_discard(&d->ahead);
    }
    int rc = input_plan(&d->input, d->commit.clock.now_ms,
                        is_first || job_is_bounded(d->job) || job_has_new_source(d->job), e);
    if (rc != 0) {
        return rc;
    }
    d->input.has_end = driver_ends_with_input(d);
    input_keep_rates(&d->input, d->epoch.clock_ms);
    lags_mark(&d->commit.times.lags, &d->input, d->epoch.clock_ms, driver_watched_ms(d));
    if (driver_ends_with_input(d) && d->input.planned_bytes == 0) {
        rc = driver_needs_empty_epoch(d, e);
        if (rc <= 0) {
            return rc;
        }
    }
    say_news(d);
    d->epoch.run = EPOCH_FIRST_RUN;
    d->rerun.strikes = 0;
    timing_begin(&d->timing, &d->clock);
    /* An epoch that the clock cuts may not finish its plan: end_handing_out checks that. */
    bool takes_all = driver_ends_with_input(d) && !driver_cuts_by_time(d) &&
                     input_is_drained(&d->input) && !d->job->changes.takes_no_input;
    d->epoch.kind = takes_all ? EPOCH_END_OF_INPUT : EPOCH_REGULAR;
    if (d->goal == DRIVER_GOAL_STOP) {
        d->epoch.kind = EPOCH_BEFORE_STOP;
    }
    recording_tend(&d->commit.recording, &d->epoch, is_first);
    rc = driver_start_run(d, e);
    if (rc != 0) {
        d->status = DRIVER_ENDED;
        return rc;
    }
    if (driver_cuts_by_time(d)) {
        int64_t interval_ms = d->job->graph->options.batch_ms;
        int64_t due_us = timing_set_due(&d->timing, interval_ms, &d->clock);
        d->callbacks.wake_at(d->callbacks.context, due_us);
    }
    return 1;
}

/* Begin an epoch of the past again. Its record replaces all decisions of begin(). */
static int begin_recorded(struct driver *d, struct error *e)
{
    int rc = recorded_begin(&d->commit, &d->stages, &d->epoch, e);
    rc = rc == 0 ? input_plan(&d->input, d->epoch.machine_ms, true, e) : rc;
    if (rc == 0) {
        d->rerun.strikes = 0;
        timing_begin(&d->timing, &d->clock);
        recording_tend(&d->commit.recording, &d->epoch, d->commit.recorded.batch->is_first_of_run);
        rc = driver_start_run(d, e);
    }
    return rc == 0 ? 1 : rc;
}

int driver_begin(struct driver *d, struct error *e)
{
    driver_check_states(d);
    check(driver_is_between_epochs(d));
    int rc = job_reads_recorded(d->job) ? begin_recorded(d, e) : begin(d, e);
    ahead_discard(&d->ahead); /* an epoch that has begun has taken over this work */
    return rc;
}
