/*
 * What each thread works on, for `tidemill profile`. A mark holds to the end of its block, and the
 * innermost mark counts:
 *
 *     WORKING_FOR(WORK_INPUT, label);     a task; the thread can be sampled from now on
 *     WORKING_ON(WORK_STORE);             a step of a task
 *
 * A mark only writes to a variable of its thread. Nothing reads that, and no timer exists, unless a
 * profile is being taken (pipeline/script/profile/sampler.h). @thread any
 */
#pragma once

#include <signal.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/error.h"

/** The rows of a profile. docs/reference/profiling.md says what belongs to each. */
enum work {
    WORK_OTHER,
    WORK_SCRIPT, /**< as a mark: a call into Lua. The sampler finds out what it does */
    WORK_FIELDS,
    WORK_PACKING,
    WORK_COLLECTOR,
    WORK_COMPILER,
    WORK_OPERATORS,
    WORK_INPUT,
    WORK_SHUFFLE,
    WORK_STORE,
    WORK_TABLES,
    WORK_COMMIT,
    WORK_OUTPUTS,
    WORK_COORDINATOR,
    WORK_ROCKSDB,
    WORK_KAFKA,
    WORK_COUNT
};

struct host;
struct lua_State;

/** A signal handler of the same thread reads this struct. The pointers are borrowed, or NULL. */
struct activity {
    enum work work;
    const char *label;       /**< of the operator */
    struct lua_State *lua;   /**< that is being called */
    const struct host *host; /**< whose loop is running; knows the operator better */
};

extern _Thread_local volatile struct activity activity;

static inline enum work activity_enter(enum work work)
{
    enum work before = activity.work;
    activity.work = work;
    return before;
}

static inline void activity_leave(const enum work *before)
{
    activity.work = *before;
}

/** @return the activity before this one */
struct activity activity_begin(struct activity now);
void activity_end(const struct activity *before);

#define MARK_UNTIL(end)  __attribute__((cleanup(end), unused))
#define WORKING_ON(kind) enum work outer_work MARK_UNTIL(activity_leave) = activity_enter(kind)
#define WORKING_AS(...)                                                                            \
    struct activity outer_activity MARK_UNTIL(activity_end) =                                      \
        activity_begin((struct activity){__VA_ARGS__})
#define WORKING_FOR(work, label) WORKING_AS(work, label, NULL, NULL)
#define WORKING_IN_LUA(L, host)  WORKING_AS(WORK_SCRIPT, activity.label, L, host)

/* --- sampling --- */

/** SIGPROF is the watchdog's. */
#define ACTIVITY_SIGNAL SIGVTALRM

/**
 * Send the signal to each thread that has begun a task, or begins one later, after each interval_us
 * of its processor time. A thread that waits gets no signal.
 * @return 0, or why there are no timers
 */
int activity_start_timers(int64_t interval_us, struct error *e);
/** A signal that was sent may still come. */
void activity_stop_timers(void);

/**
 * For the handler: return the processor time of this thread since the last call, or since its timer
 * was started.
 */
int64_t activity_take_used_ns(void);
/** For the handler: this thread gets no more signals, until the timers are started again. */
void activity_stop_own_timer(void);
