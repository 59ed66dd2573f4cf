/*
 * A timer of the event loop that follows base/wait_clock.h, for the wait before the next attempt.
 *
 * Owner: its receiver; the loop closes the handle. @thread the loop's
 */
#pragma once

#include <stdint.h>
#include <uv.h>

struct wait_timer {
    uv_timer_t uv;
    int64_t until_us; /**< by wait_clock_us */
    void (*ended)(void *context);
    void *context;
};

void wait_timer_init(struct wait_timer *t, uv_loop_t *loop, void (*ended)(void *context),
                     void *context);
/** Call `ended` once, after `ms`. */
void wait_timer_start(struct wait_timer *t, uint32_t ms);
void wait_timer_stop(struct wait_timer *t);

/** After a skip: end the loop's waits that are over, and shorten the others. */
void wait_timers_update(uv_loop_t *loop);
