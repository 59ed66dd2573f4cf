#include "runtime/run/loop.h"

#include <signal.h>

#include "base/check.h"
#include "base/clock.h"
#include "runtime/run/background.h"

static void on_notice(uv_async_t *handle)
{
    struct loop *l = handle->data;
    l->calls.notified(l->calls.context);
}

static void on_signal(uv_signal_t *handle, int number)
{
    struct loop *l = handle->data;
    l->signal = l->was_signalled ? l->signal : number;
    l->was_signalled = true;
    if (l->calls.signalled != NULL) {
        l->calls.signalled(l->calls.context);
    } else {
        uv_stop(&l->uv);
    }
}

void loop_open(struct loop *l, const struct loop_calls *calls)
{
    *l = (struct loop){.calls = *calls, .is_open = true};
    int rc = uv_loop_init(&l->uv);
    check(rc == 0);
    rc = uv_async_init(&l->uv, &l->notice, on_notice);
    check(rc == 0);
    uv_timer_init(&l->uv, &l->wake);
    for (size_t i = 0; i < 2; i++) {
        uv_signal_init(&l->uv, &l->signals[i]);
        l->signals[i].data = l;
    }
    l->notice.data = l;
    l->wake.data = l;
}

static void close_handle(uv_handle_t *handle, void *context)
{
    (void)context;
    if (!uv_is_closing(handle)) {
        uv_close(handle, NULL);
    }
}

void loop_close(struct loop *l)
{
    if (!l->is_open) {
        return;
    }
    uv_walk(&l->uv, close_handle, NULL);
    while (uv_loop_close(&l->uv) == UV_EBUSY) {
        uv_run(&l->uv, UV_RUN_DEFAULT); /* handles, and what other threads still do */
    }
    l->is_open = false;
}

void loop_hear_signals(struct loop *l)
{
    uv_signal_start(&l->signals[0], on_signal, SIGINT);
    loop_hear_termination(l);
}

void loop_hear_termination(struct loop *l)
{
    uv_signal_start(&l->signals[1], on_signal, SIGTERM);
}

const char *loop_describe_signal(const struct loop *l)
{
    check(l->was_signalled);
    return l->signal == SIGINT ? "stopped by SIGINT" : "stopped by SIGTERM";
}

void loop_notify(struct loop *l)
{
    uv_async_send(&l->notice);
}

void loop_run_in_background(struct loop *l)
{
    background_run(&l->uv, l->calls.work, l->calls.worked, l->calls.context);
}

static void on_wake(uv_timer_t *timer)
{
    struct loop *l = timer->data;
    if (clock_elapsed_us() < l->wake_us) { /* libuv counts whole ms */
        uv_timer_start(timer, on_wake, 1, 0);
    } else if (l->calls.woken != NULL) {
        l->calls.woken(l->calls.context);
    } else {
        uv_stop(&l->uv);
    }
}

void loop_wake_at(struct loop *l, int64_t at_us)
{
    int64_t wait_us = at_us - clock_elapsed_us();
    l->wake_us = at_us;
    uv_update_time(&l->uv); /* much time may have passed since the loop looked at the clock */
    uv_timer_start(&l->wake, on_wake, wait_us <= 0 ? 0 : (uint64_t)(wait_us + 999) / 1000, 0);
}
