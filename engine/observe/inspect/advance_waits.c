#include "observe/inspect/advance_waits.h"

#include "base/clock.h"
#include "base/wait_clock.h"
#include "pipeline/receive/wait_timer.h"
#include "pipeline/script/side_tables.h"
#include "runtime/run/runner.h"

/* Without these limits, a server that hangs would cost its time-out for each batch. */
#define ATTEMPT_US_MAX INT64_C(5000000)
#define AWAITED_US_MAX INT64_C(10000000) /* in one advance */

void advance_waits_skip(struct advance_waits *w, struct runner *r, int64_t ms)
{
    int64_t step_ms = ms - w->skipped_ms;
    if (step_ms <= 0) {
        return;
    }
    w->skipped_ms = ms;
    wait_clock_skip(step_ms * 1000);
    wait_timers_update(&r->loop.uv);
    receivers_update(&r->receivers, r->receivers.epoch); /* wakes their threads at once */
    publishing_skip(&r->publishing, step_ms * 1000);
    side_tables_refresh(r->now->job.sides);
    if (r->now->driver.status == DRIVER_WAITS_FOR_SPACE) {
        loop_wake_at(&r->loop, r->loop.wake_us - step_ms * 1000);
    }
    loop_notify(&r->loop);
}

static bool has_attempt_since(const struct runner *r, int64_t since_us)
{
    for (uint32_t i = 0; i < r->receivers.count; i++) {
        struct receiver *x = r->receivers.list[i];
        if (x->is_started && x->ops->is_polling != NULL && x->ops->is_polling(x, since_us)) {
            return true;
        }
    }
    return publishing_is_trying(&r->publishing, since_us) ||
           side_tables_are_refreshing(r->now->job.sides, since_us);
}

bool advance_waits_reach(struct advance_waits *w, struct runner *r, int64_t ms)
{
    int64_t now_us = clock_elapsed_us();
    w->awaited_us += w->looked_us != 0 ? now_us - w->looked_us : 0;
    w->looked_us = 0;
    if (w->awaited_us < AWAITED_US_MAX && has_attempt_since(r, now_us - ATTEMPT_US_MAX)) {
        w->looked_us = now_us;
        return false;
    }
    bool is_there = w->skipped_ms >= ms;
    advance_waits_skip(w, r, ms);
    return is_there;
}
