/* What a runner uses of libuv's event loop: timers, notices and work on other threads. */
#include <uv.h>

#include "base/check.h"
#include "base/memory.h"
#include "system/fibers.h"
#include "system/wrap.h"

#define WATCHERS_MAX 64

/* A handle, or a piece of work. */
struct watcher {
    uv_handle_t *handle;
    uv_work_t *work;
    int64_t due_us;
};

static struct watcher *watchers_of(const uv_loop_t *loop)
{
    return loop->internal_fields;
}

static bool is_used(const struct watcher *w)
{
    return w->handle != NULL || w->work != NULL;
}

static struct watcher *add(uv_loop_t *loop, uv_handle_t *handle, uv_work_t *work)
{
    struct watcher *w = watchers_of(loop);
    while (is_used(w)) {
        w++;
        check(w < watchers_of(loop) + WATCHERS_MAX);
    }
    *w = (struct watcher){handle, work, NEVER};
    return w;
}

/* --- handles --- */

static struct watcher *watcher_of(const void *handle)
{
    struct watcher *w = ((const uv_handle_t *)handle)->u.reserved[0];
    check(w->handle == handle); /* it is not closed */
    return w;
}

static int open_handle(uv_loop_t *loop, void *handle, uv_handle_type type)
{
    uv_handle_t *h = handle;
    h->loop = loop;
    h->type = type;
    h->flags = 0;
    h->u.reserved[0] = add(loop, h, NULL);
    return 0;
}

WRAP(int, uv_is_closing, const uv_handle_t *h)
{
    return h->flags != 0;
}

static int set_due(void *handle, int64_t due_us)
{
    if (!uv_is_closing(handle)) {
        watcher_of(handle)->due_us = due_us;
    }
    return 0;
}

WRAP(void, uv_close, uv_handle_t *h, uv_close_cb closed)
{
    check(!uv_is_closing(h));
    set_due(h, 0);
    h->flags = 1;
    h->close_cb = closed;
}

WRAP(int, uv_is_active, const uv_handle_t *h)
{
    return !uv_is_closing(h) && (h->type == UV_ASYNC || watcher_of(h)->due_us != NEVER);
}

WRAP(int, uv_async_init, uv_loop_t *loop, uv_async_t *h, uv_async_cb notified)
{
    h->async_cb = notified;
    return open_handle(loop, h, UV_ASYNC);
}

WRAP(int, uv_async_send, uv_async_t *h)
{
    check(watchers_of(h->loop) != NULL);
    fiber_wake(h->loop);
    return set_due(h, 0);
}

WRAP(int, uv_timer_init, uv_loop_t *loop, uv_timer_t *h)
{
    return open_handle(loop, h, UV_TIMER);
}

WRAP(int, uv_timer_start, uv_timer_t *h, uv_timer_cb fired, uint64_t ms, uint64_t repeat_ms)
{
    h->timer_cb = fired;
    h->repeat = repeat_ms;
    return set_due(h, now_us() + (int64_t)ms * MS);
}

WRAP(int, uv_timer_stop, uv_timer_t *h)
{
    return set_due(h, NEVER);
}

WRAP(int, uv_signal_init, uv_loop_t *loop, uv_signal_t *h)
{
    return open_handle(loop, h, UV_SIGNAL);
}

/* No signal comes: the test stops a job as `tidemill stop` does. */
WRAP(int, uv_signal_start, uv_signal_t *h, uv_signal_cb signalled, int number)
{
    (void)h, (void)signalled, (void)number;
    return 0;
}

/* --- work --- */

static void *do_work(void *context)
{
    struct watcher *w = context;
    w->work->work_cb(w->work);
    w->due_us = 0;
    fiber_wake(w->work->loop);
    return NULL;
}

WRAP(int, uv_queue_work, uv_loop_t *loop, uv_work_t *r, uv_work_cb work, uv_after_work_cb done)
{
    r->loop = loop;
    r->work_cb = work;
    r->after_work_cb = done;
    fiber_start(fiber_self()->process, do_work, add(loop, NULL, r));
    return 0;
}

/* --- the loop --- */

WRAP(int, uv_loop_init, uv_loop_t *loop)
{
    *loop = (uv_loop_t){.data = loop->data};
    loop->internal_fields = memory_zero(WATCHERS_MAX, sizeof(struct watcher));
    return 0;
}

WRAP(int, uv_loop_close, uv_loop_t *loop)
{
    for (uint32_t i = 0; i < WATCHERS_MAX; i++) {
        if (is_used(&watchers_of(loop)[i])) {
            return UV_EBUSY;
        }
    }
    memory_free(loop->internal_fields);
    loop->internal_fields = NULL;
    return 0;
}

WRAP(void, uv_walk, uv_loop_t *loop, uv_walk_cb visit, void *context)
{
    for (uint32_t i = 0; i < WATCHERS_MAX; i++) {
        if (watchers_of(loop)[i].handle != NULL) {
            visit(watchers_of(loop)[i].handle, context);
        }
    }
}

WRAP(uint64_t, uv_now, const uv_loop_t *loop)
{
    (void)loop;
    return (uint64_t)(now_us() / MS);
}

static void call(struct watcher *w)
{
    uv_work_t *work = w->work;
    uv_handle_t *h = w->handle;
    w->due_us = NEVER;
    if (work != NULL) {
        w->work = NULL;
        work->after_work_cb(work, 0);
    } else if (uv_is_closing(h)) {
        w->handle = NULL;
        if (h->close_cb != NULL) {
            h->close_cb(h);
        }
    } else if (h->type == UV_TIMER) {
        uv_timer_t *timer = (uv_timer_t *)h;
        w->due_us = timer->repeat > 0 ? now_us() + (int64_t)timer->repeat * MS : NEVER;
        timer->timer_cb(timer);
    } else {
        ((uv_async_t *)h)->async_cb((uv_async_t *)h);
    }
}

/* @param due_us  out: of its first watcher */
static bool is_alive(const uv_loop_t *loop, int64_t *due_us)
{
    bool has_any = false;
    *due_us = NEVER;
    for (uint32_t i = 0; i < WATCHERS_MAX; i++) {
        const struct watcher *w = &watchers_of(loop)[i];
        if (is_used(w)) {
            has_any |= w->work != NULL || w->due_us != NEVER || w->handle->type == UV_ASYNC;
            *due_us = w->due_us < *due_us ? w->due_us : *due_us;
        }
    }
    return has_any;
}

static void call_due(const uv_loop_t *loop)
{
    for (uint32_t i = 0; i < WATCHERS_MAX; i++) {
        struct watcher *w = &watchers_of(loop)[i];
        if (is_used(w) && w->due_us <= now_us()) {
            call(w);
        }
    }
}

WRAP(int, uv_run, uv_loop_t *loop, uv_run_mode mode)
{
    int64_t due_us = 0;
    while (loop->stop_flag == 0 && is_alive(loop, &due_us)) {
        fiber_wait(loop, mode == UV_RUN_NOWAIT ? 0 : due_us);
        call_due(loop);
        loop->stop_flag |= mode != UV_RUN_DEFAULT;
    }
    loop->stop_flag = 0;
    return is_alive(loop, &due_us);
}
