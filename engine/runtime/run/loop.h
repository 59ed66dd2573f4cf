/*
 * The event loop of a job: a libuv loop, with what a runner needs of it. It can run one function on
 * another thread, wake up at a time, and hear other threads and signals.
 *
 * Owner: the thread that runs it.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>
#include <uv.h>

/**
 * What the loop calls, on its own thread. A callback that is never needed may be NULL. If `woken`
 * or `signalled` is NULL, that event ends uv_run.
 */
struct loop_calls {
    void *context;
    void (*work)(void *context);   /**< on another thread, after loop_run_in_background */
    void (*worked)(void *context); /**< after `work` has returned */
    void (*notified)(void *context);
    void (*woken)(void *context);
    void (*signalled)(void *context); /**< SIGINT or SIGTERM */
};

struct loop {
    uv_loop_t uv;
    struct loop_calls calls;
    uv_async_t notice;
    uv_timer_t wake;
    int64_t wake_us; /**< when `wake` is to fire */
    uv_signal_t signals[2];
    bool is_open;
    bool was_signalled;
    int signal; /**< the first signal that came */
};

void loop_open(struct loop *l, const struct loop_calls *calls);
/** Close all handles, also those that others have opened, and let them end. A loop that is all zero
 *  is fine. */
void loop_close(struct loop *l);

/** From now on signals do not end the process. */
void loop_hear_signals(struct loop *l);
/** The same for SIGTERM alone. */
void loop_hear_termination(struct loop *l);
/** @return a text such as "stopped by SIGTERM", if was_signalled is set */
const char *loop_describe_signal(const struct loop *l);
/** @thread any */
void loop_notify(struct loop *l);
/** Call `work` on another thread. The previous call must have ended. */
void loop_run_in_background(struct loop *l);
/** Call `woken` at a time of clock_elapsed_us, in place of the time that was set. */
void loop_wake_at(struct loop *l, int64_t at_us);
