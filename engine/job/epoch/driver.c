/* The invariants of a driver, and the calls that are allowed in any status. */
#include "job/epoch/driver.h"

#include "base/check.h"

void driver_check_states(const struct driver *d)
{
    enum epoch_phase phase = d->epoch.phase;
    check(d->status != DRIVER_CLOSED);
    check(d->status != DRIVER_IDLE || phase == EPOCH_DONE);
    check(!driver_is_abandoned(d) || phase != EPOCH_FILLING);
    check(!driver_is_in_background(d) || driver_is_running_or_ended(d));
    check(d->background != DRIVER_BACKGROUND_PREPARING || phase == EPOCH_PREPARING);
    check(d->background != DRIVER_BACKGROUND_COMMITTING || phase == EPOCH_COMMITTING);
    check(d->epoch.kind != EPOCH_BEFORE_STOP || d->goal == DRIVER_GOAL_STOP ||
          job_reads_recorded(d->job));
    check(d->ahead.state != AHEAD_FILLING ||
          (phase >= EPOCH_PREPARING && (d->status == DRIVER_RUNNING || d->status == DRIVER_IDLE)));
    check(d->ahead.state != AHEAD_BLOCKING ||
          (driver_is_running_or_ended(d) && !driver_is_in_background(d)));
}

void driver_hold_sources(struct driver *d)
{
    d->sources = DRIVER_SOURCES_HELD;
    ahead_discard(&d->ahead);
}

bool driver_discard_ahead(struct driver *d)
{
    ahead_discard(&d->ahead);
    return d->ahead.state == AHEAD_NONE;
}

/* Allowed in any status: a job can fail before its driver is open. */
void driver_drop(struct driver *d)
{
    d->status = DRIVER_ENDED;
    ahead_discard(&d->ahead);
    pool_cancel(&d->pool);
    pool_hurry(&d->pool);
    stages_stop_asking(&d->stages);
}
