#include "pipeline/receive/wait_timer.h"

#include "base/wait_clock.h"

static char wait_timer_tag; /* its address tells these timers from the loop's other handles */

static void end_wait(uv_timer_t *timer)
{
    struct wait_timer *t = (struct wait_timer *)timer;
    wait_timer_stop(t);
    t->ended(t->context);
}

void wait_timer_init(struct wait_timer *t, uv_loop_t *loop, void (*ended)(void *context),
                     void *context)
{
    *t = (struct wait_timer){.ended = ended, .context = context};
    uv_timer_init(loop, &t->uv);
    t->uv.data = &wait_timer_tag;
}

void wait_timer_start(struct wait_timer *t, uint32_t ms)
{
    t->until_us = wait_clock_us() + (int64_t)ms * 1000;
    uv_timer_start(&t->uv, end_wait, ms, 0);
}

void wait_timer_stop(struct wait_timer *t)
{
    uv_timer_stop(&t->uv);
}

static void update_wait(uv_handle_t *handle, void *context)
{
    (void)context;
    if (handle->type != UV_TIMER || handle->data != &wait_timer_tag || !uv_is_active(handle)) {
        return;
    }
    struct wait_timer *t = (struct wait_timer *)handle;
    int64_t left_us = t->until_us - wait_clock_us();
    if (left_us > 0) {
        uv_timer_start(&t->uv, end_wait, (uint64_t)(left_us + 999) / 1000, 0);
    } else {
        end_wait(&t->uv);
    }
}

void wait_timers_update(uv_loop_t *loop)
{
    uv_walk(loop, update_wait, NULL);
}
