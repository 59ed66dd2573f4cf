#include "job/epoch/driver_input.h"

#include "base/check.h"
#include "job/epoch/driver_abort.h"
#include "job/epoch/driver_begin.h"

void driver_cut(struct driver *d)
{
    check(d->status == DRIVER_RUNNING);
    if (d->epoch.phase == EPOCH_FILLING) {
        timing_cut(&d->timing, &d->clock);
        epoch_cut(&d->epoch);
        (void)input_confirm(&d->input); /* the sources answer while the workers finish */
    }
}

/* Call when the sources have no more input for now. @return whether the epoch was cut */
static bool end_handing_out(struct driver *d)
{
    check(d->status == DRIVER_RUNNING && d->goal == DRIVER_GOAL_CONTINUE);
    bool is_drained = driver_ends_with_input(d) && input_is_drained(&d->input);
    bool may_rest = driver_cuts_by_time(d) && !is_drained && !input_has_backlog(&d->input);
    if (input_is_waiting(&d->input) || may_rest) {
        return false;
    }
    bool is_empty =
        driver_ends_with_input(d) && d->input.handed_blocks == 0 && d->epoch.run == EPOCH_FIRST_RUN;
    if (is_empty && driver_needs_empty_epoch(d, NULL) <= 0) {
        driver_end_epoch(d, DRIVER_FINISHED); /* the planned input never arrived */
        return false;
    }
    d->input.was_hurried = driver_cuts_by_time(d) && !is_drained;
    if (is_drained) {
        d->epoch.kind = EPOCH_END_OF_INPUT;
    }
    driver_cut(d);
    return true;
}

/* A drain reads no sources, so its epochs wait only for the other instances.
 * @return as input_hand_out */
static int drain(struct driver *d, const struct exchange *x)
{
    if (!driver_cuts_by_time(d) || d->job->graph->is_by_batch || !x->ops->can_drain_further(x)) {
        return INPUT_IS_THROUGH;
    }
    d->timing.is_short = true;
    return INPUT_IS_FULL;
}

/* Records from other instances come first, so a backlog of them holds the sources back.
 * @return as input_hand_out */
static int take_input(struct driver *d, struct error *e)
{
    check(d->status == DRIVER_RUNNING && d->goal == DRIVER_GOAL_CONTINUE);
    struct exchange *x = d->commit.exchange;
    int rc = x == NULL || d->epoch.run == EPOCH_REPLAY ? 0 : x->ops->take(x, e);
    if (rc != 0 || (x != NULL && x->ops->is_draining(x))) {
        driver_hold_sources(d);
        return rc == 0 ? drain(d, x) : rc == 1 ? INPUT_IS_FULL : rc;
    }
    if (driver_cuts_by_time(d) && d->epochs_run > 0 && !driver_ends_with_input(d) &&
        timing_is_stale(&d->timing, &d->clock, d->job->graph->options.batch_ms)) {
        return INPUT_IS_FULL;
    }
    uint64_t bytes_max = driver_cuts_by_time(d) ? d->job->graph->options.batch_bytes : UINT64_MAX;
    return input_hand_out(&d->input, &d->pool, &d->epoch, bytes_max, e);
}

/* The dead letters of a retry are one task, so they keep their order. */
static void hand_out_letters(struct driver *d)
{
    struct retry *r = &d->commit.retry;
    struct task *t = pool_task(TASK_FEED);
    r->feed.text = buffer_slice(&r->text);
    r->is_posted = true;
    t->feed = &r->feed;
    d->input.handed_blocks++;
    epoch_block_handed(&d->epoch);
    pool_post(&d->pool, t);
    driver_cut(d);
}

bool driver_hand_out(struct driver *d)
{
    check(d->status == DRIVER_RUNNING && d->epoch.phase == EPOCH_FILLING);
    if (d->commit.retry.is_on) {
        hand_out_letters(d);
        return true;
    }
    struct error e;
    bool takes_none = d->goal == DRIVER_GOAL_STOP || d->job->changes.takes_no_input;
    int rc = takes_none ? INPUT_IS_FULL : take_input(d, &e);
    timing_note_input(&d->timing, d->input.handed_bytes, rc == INPUT_IS_THROUGH);
    if (rc < 0) {
        driver_rerun_or_fail(d, &e);
    } else if (rc == INPUT_IS_THROUGH) {
        return end_handing_out(d);
    } else if (rc == INPUT_IS_FULL) {
        driver_cut(d);
    }
    return rc == INPUT_IS_FULL;
}
