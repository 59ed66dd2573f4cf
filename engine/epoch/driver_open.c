/*
 * What a driver goes on from: a start, another script, other shards. epoch/driver.h has the
 * contracts.
 */
#include "epoch/driver.h"
#include "epoch/exchange.h"

int driver_prepare(struct driver *d, struct job *job, const struct clock *clock,
                   const struct driver_callbacks *callbacks, struct error *e)
{
    *d = (struct driver){
        .callbacks = *callbacks,
        .job = job,
        .clock = *clock,
        .input = {.job = job, .wakeup = {callbacks->notify, callbacks->context}},
        .stages = {job, &d->pool, &d->commit.times, &d->commit.delta, {0}, {0}},
        .epoch = {.phase = EPOCH_DONE, .stage_count = 2 * job->graph->stage_count},
    };
    struct host_options options = job_host_options(job);
    options.letters = job->options.capture ? NULL : &d->commit.rejects.letters;
    return pool_open(&d->pool, &options, job->graph->options.workers, callbacks->notify,
                     callbacks->context, e);
}

int driver_take_over(struct driver *d, const struct driver *before, struct error *e)
{
    const struct epoch_record *r = &d->job->data->last;
    d->last = (struct epoch_last){r->number, r->time_ms, r->clock_ms, 0};
    if (before != NULL) {
        d->last = before->last;
        d->epochs_run = before->epochs_run;
        d->total_records = before->total_records;
        d->once_clock_ms = before->once_clock_ms;
        d->was_held = before->was_held;
        d->input.bytes_done = before->input.bytes_done;
    }
    int rc = commit_open(&d->commit, d->job, &d->pool, e);
    if (rc == 0 && before != NULL) {
        times_follow(&d->commit.times, &before->commit.times);
    }
    return rc;
}

int driver_reassign(struct driver *d, struct error *e)
{
    d->rerun = (struct rerun){0};
    d->was_held = true;
    skips_clear(&d->commit.skips); /* they are places in an epoch that does not come again */
    d->stages.exchange = d->commit.exchange;
    int rc = d->commit.exchange->ops->reassign(d->commit.exchange, e);
    for (uint32_t i = 0; i < d->job->graph->source_count && rc == 0; i++) {
        struct source *s = d->job->sources[i];
        rc = s->ops->reassign(s, d->job->data->store, e);
    }
    return rc == 0 ? times_reassign(&d->commit.times, d->commit.exchange, e) : rc;
}

void driver_close(struct driver *d)
{
    if (d->pool.workers != NULL) {
        pool_close(&d->pool);
    }
    if (d->job != NULL) {
        commit_close(&d->commit);
        input_close(&d->input);
    }
    *d = (struct driver){.job = NULL};
}
