/* Opening and closing a driver, and what it loads when its shards change. No epoch runs. */
#include "base/check.h"
#include "job/epoch/clock_news.h"
#include "job/epoch/driver_begin.h"
#include "pipeline/source/source_cluster.h"

#define MINUTE_MS 60000

int driver_prepare(struct driver *d, struct job *job, const struct clock *clock,
                   const struct driver_callbacks *callbacks, struct error *e)
{
    *d = (struct driver){
        .status = DRIVER_OPENING,
        .callbacks = *callbacks,
        .job = job,
        .clock = *clock,
        .input = {.job = job, .wakeup = {callbacks->notify, callbacks->context}},
        .epoch = {.phase = EPOCH_DONE, .stage_count = STAGES_STEPS * job->graph->stage_count},
        .stages = {job, &d->pool, &d->commit.times, &d->commit.delta, .clock = &d->commit.clock},
        .timing = {.is_instance = job->options.share != NULL},
        .ahead = {.commit = &d->commit, .input = &d->input},
    };
    struct host_options options = job_host_options(job);
    options.facts = &d->stages.facts;
    options.dead_letters = job_captures(job) ? NULL : &d->commit.rejects.dead_letters;
    int rc = pool_open(&d->pool, &options, job->graph->options.workers, callbacks->notify,
                       callbacks->context, e);
    return rc == 0 ? stages_open(&d->stages, e) : rc;
}

/* Without a given start, the manual clock of a new job begins near the machine's time, so that
 * records with that time are not too far ahead. It begins at a whole minute, so that short windows
 * over batches end alike in each run. A job that has run before never goes back. */
static void start_manual_clock(struct driver *d)
{
    const struct job_options *o = &d->job->options;
    d->manual_ms = o->has_start ? o->start_ms : 0;
    if (d->last.time_ms == 0) {
        int64_t ms = o->has_start ? o->start_ms : clock_now_ms(&d->clock) / MINUTE_MS * MINUTE_MS;
        d->last.time_ms = d->last.clock_ms = ms - ms % d->job->graph->options.batch_ms;
    }
}

int driver_take_over(struct driver *d, const struct driver *before, struct error *e)
{
    check(d->status == DRIVER_OPENING);
    check(before == NULL || driver_is_between_epochs(before));
    const struct epoch_record *r = &d->job->data->last;
    d->last = (struct epoch_last){r->number, r->time_ms, r->clock_ms, 0};
    if (job_has_manual_clock(d->job) || d->job->options.has_start) {
        start_manual_clock(d);
    }
    if (before != NULL) {
        d->last = before->last;
        d->manual_ms = before->manual_ms;
        d->epochs_run = before->epochs_run;
        d->total_records = before->total_records;
        d->news = before->news;
        d->sources = before->sources;
        d->timing.frozen_ms = before->timing.frozen_ms;
        d->timing.has_rest = before->timing.has_rest;
        d->input.bytes_done = before->input.bytes_done;
    }
    int rc = commit_open(&d->commit, d->job, &d->pool, e);
    if (rc != 0) {
        return rc;
    }
    d->commit.recording.stages = &d->stages;
    if (before != NULL) {
        times_follow(&d->commit.times, &before->commit.times);
        d->commit.silence = before->commit.silence;
        d->commit.clock = before->commit.clock;
        d->commit.stored_clock = before->commit.stored_clock;
    }
    d->status = DRIVER_IDLE;
    return 0;
}

int driver_follow_shards(struct driver *d, uint32_t shards, const struct epoch_last *epochs,
                         struct error *e)
{
    check(driver_is_between_epochs(d));
    struct commit *c = &d->commit;
    int64_t lead_ms = 0;
    driver_look_at_clock(d);
    c->stored_clock.owned = 0;
    FOR_EACH_SHARD (shard, shards) {
        struct job_clock_handover from = {.epoch = epochs[shard]};
        int rc = stored_clock_load_shard(&c->stored_clock, d->job->data->store, shard, &from, e);
        if (rc != 0) {
            return rc;
        }
        int64_t ms = job_clock_take_shard(&c->clock, shard, &from, d->job->graph->options.batch_ms,
                                          &d->last);
        lead_ms = ms > lead_ms ? ms : lead_ms;
    }
    if (lead_ms > 0 && !d->news.is_at_start) { /* else the last owner was this instance */
        c->clock.jumps++;
        clock_news_say_handover(lead_ms);
    }
    return 0;
}

int driver_reassign(struct driver *d, struct error *e)
{
    check(driver_is_between_epochs(d) && d->commit.exchange != NULL);
    d->rerun = (struct rerun){0};
    driver_hold_sources(d);
    skips_clear(&d->commit.skips); /* their epoch will not run again */
    memset(d->stages.migrations, 0, sizeof d->stages.migrations); /* other shards may be behind */
    d->stages.exchange = d->commit.exchange;
    int rc = d->commit.exchange->ops->reassign(d->commit.exchange, e);
    for (uint32_t i = 0; i < d->job->graph->source_count && rc == 0; i++) {
        struct source *s = d->job->sources[i];
        rc = s->ops->cluster->reassign(s, d->job->data->store, e);
    }
    d->commit.silence.has_resumed = false;
    return rc == 0 ? times_reassign(&d->commit.times, d->commit.exchange, e) : rc;
}

void driver_close(struct driver *d)
{
    check(!driver_is_in_background(d));
    if (d->pool.workers != NULL) {
        stages_stop_asking(&d->stages);
        pool_close(&d->pool);
    }
    stages_close(&d->stages);
    if (d->job != NULL) {
        ahead_end(&d->ahead);
        commit_close(&d->commit);
        input_close(&d->input);
    }
    *d = (struct driver){.job = NULL};
}
