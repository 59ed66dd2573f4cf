/*
 * A program that runs as a child of this process, and is started again with growing waits when it
 * fails.
 *
 *     IDLE ───child_start──► RUNS ──fails──► WAITS ──1 s, 2 s ... 60 s──► RUNS
 *       ▲                     │
 *       └── it ended well, or was stopped
 *
 * A child is *failing* while it waits, and after two failures in a row until it has run for a
 * minute. During that time, this process holds a memfd named CHILD_FAILING plus the child's name.
 * `tidemill health` finds it in /proc. The kernel removes it if this process is killed.
 *
 * It shares standard output and standard error, and has an empty standard input.
 *
 * @thread the loop's
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>
#include <uv.h>

#define CHILD_FAILING "failing job "

enum child_state { CHILD_IDLE, CHILD_RUNS, CHILD_WAITS };

struct child {
    uv_loop_t *loop;
    const char *name;               /**< for messages; borrowed */
    char **arguments;               /**< borrowed: the program, its arguments, and NULL */
    void (*ended)(struct child *c); /**< the program has ended; the state says what follows */
    /** Return the next process's PROCESS_EXTRA_FD, which is then closed here; 0: none. Or NULL. */
    int (*open_extra)(struct child *c);
    void *context; /**< the owner's */

    enum child_state state;
    uv_process_t *process; /**< RUNS */
    uv_timer_t *wait;      /**< until the child is started again, or is no longer failing */
    int failing_file;      /**< or -1 */
    uint32_t failures;     /**< in a row */
    int64_t started_us;
    int64_t ended_ms; /**< by the machine's clock, from before its end was logged */
    bool is_stopped;  /**< the child must not start again */
    bool is_reloaded; /**< this process has sent the child SIGHUP */
    int code;         /**< of the last end: 0, the exit code, or 128 plus the signal */
};

/** Initialise a child whose loop, name, arguments and `ended` are set. */
void child_init(struct child *c);
/** Start the child now, even if it waits to restart. Does nothing while it runs. */
void child_start(struct child *c);
/** Send the child SIGTERM, and do not start it again until child_start. */
void child_stop(struct child *c);
/** Send the child SIGHUP. A child that waits to restart is started now. */
void child_reload(struct child *c);
/** Kill the child at once. */
void child_kill(struct child *c);
/** The child must not be running. The loop frees the rest in its next turn. */
void child_deinit(struct child *c);
