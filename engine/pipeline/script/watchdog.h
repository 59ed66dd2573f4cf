/*
 * The watchdog stops a user's function that runs past its deadline, compiled or not. Its thread
 * checks all watched states 50 times a second, and sleeps while no call runs.
 *
 * Deadline: the deadline applies to one record, so it expires if call, i and j of struct
 * mill_control do not change for that long. Only processor time of the calling thread counts, so
 * other programs do not change results. A call that waits uses no processor time; it may take
 * WATCH_WAIT_FACTOR times the deadline by the monotonic clock, and at least WATCH_WAIT_MS.
 *
 * A record is not blamed for time in which the process was stopped or the machine slept. If two
 * checks are far apart, only a tenth of a second of the pause counts.
 *
 * Stop: compiled loops do not check hooks, unless line profiling was on when they were compiled. So
 * line profiling is on in each watched state. The watchdog sends the profiler's signal to the
 * thread, whose handler sets a hook, and the loop ends. The hook stays, so a pcall in the script
 * cannot catch the error for good. The price is a check wherever the line changes in a trace, so
 * generated code is one line (docs/internals/compiler.md).
 *
 * Memory: a call whose heap is over the limit is stopped in the same way (watchdog_hurry). But then
 * the epoch does not run again: the loop continues with the same record. So the call is stopped
 * where the loop has not begun to process a record or element (MILL_READING). A function of the
 * script may have changed an accumulator, so it is stopped only if it does not get there: it runs
 * WATCH_GRACE_STEPS more instructions, or the heap grows by another quarter.
 *
 * A C function that does not return cannot be stopped. Then on_stuck is called, which ends the
 * process.
 *
 * There is one watchdog in a process, because LuaJIT has one profiler. @thread any
 */
#pragma once

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include <lua.h>

#include "base/ffi.h"

/** A call may wait this many times its deadline, and at least WATCH_WAIT_MS. */
#define WATCH_WAIT_FACTOR 20
#define WATCH_WAIT_MS     60000

#define WATCH_GRACE_STEPS 200000
#define WATCH_PLACE_BYTES 128

enum watch_state {
    WATCH_IDLE,
    WATCH_ACTIVE, /**< the owner is inside a call */
    WATCH_EXPIRED /**< the watchdog has stopped the call, or is about to */
};

/** What a call may still use after its watch has expired for memory. */
struct watch_grace {
    int steps;    /**< instructions */
    int heap_kib; /**< the size that the heap may reach; 0: the hook has not run yet */
};

/** A watched state. */
struct watch {
    lua_State *L;
    const struct mill_control *control;
    int nothing_ref;          /**< a function that does nothing: settle() */
    atomic_llong deadline_us; /**< processor time; see watch_allow */
    atomic_llong wait_us;     /**< the limit by the monotonic clock */
    atomic_int clock;         /**< processor time of the thread that is inside the call */
    atomic_int thread;        /**< its id; 0 between calls */
    atomic_int state;         /**< enum watch_state */
    atomic_bool hurry;        /**< stop the call, whatever the deadline */
    atomic_bool for_memory;   /**< it was stopped for memory, and its deadline has not passed */
    struct mill_control late; /**< the element whose deadline passed */
    struct watch_grace grace;
    bool has_stopped;              /**< the hook has raised an error */
    struct mill_control at;        /**< where the hook raised that error */
    char place[WATCH_PLACE_BYTES]; /**< the line that was stopped, "job.lua:7: "; or "" */
    struct watch *next;            /**< the watchdog's list */
    struct mill_control seen;      /**< the control at the watchdog's last check */
    int64_t since_us;              /**< `seen` has not changed since this time */
    int64_t used_us; /**< the thread's processor time at since_us; below 0: not known */
};

typedef void (*watchdog_stuck_fn)(void *context, const struct watch *w);

/** Start the thread. Call it before any state is watched. */
void watchdog_start(watchdog_stuck_fn on_stuck, void *context);
/** Stop the thread. No state may be watched. */
void watchdog_stop(void);

/** Watch a new state, in which nothing was compiled yet. */
void watchdog_add(struct watch *w, lua_State *L, const struct mill_control *control,
                  int64_t deadline_ms);
/** Call it before the state is closed. @thread the state's owner */
void watchdog_remove(struct watch *w);

/** Change the deadline, also of a running call. @thread the state's owner */
static inline void watch_allow(struct watch *w, int64_t deadline_ms)
{
    int64_t wait_ms = deadline_ms * WATCH_WAIT_FACTOR;
    wait_ms = wait_ms > WATCH_WAIT_MS ? wait_ms : WATCH_WAIT_MS;
    atomic_store_explicit(&w->deadline_us, deadline_ms * 1000, memory_order_relaxed);
    atomic_store_explicit(&w->wait_us, wait_ms * 1000, memory_order_relaxed);
}

/** Like watch_allow, for calls that may wait: the timeout is by the monotonic clock. */
static inline void watch_allow_wait(struct watch *w, int64_t timeout_ms)
{
    atomic_store_explicit(&w->deadline_us, timeout_ms * 1000, memory_order_relaxed);
    atomic_store_explicit(&w->wait_us, timeout_ms * 1000, memory_order_relaxed);
}

/** Remove the deadline, for work of the engine that always ends. */
static inline void watch_allow_all(struct watch *w)
{
    atomic_store_explicit(&w->deadline_us, INT64_MAX / 2, memory_order_relaxed);
    atomic_store_explicit(&w->wait_us, INT64_MAX / 2, memory_order_relaxed);
}

/** Call these before and after a call into Lua. @thread the state's owner */
void watch_enter(struct watch *w);

static inline void watch_leave(struct watch *w)
{
    int active = WATCH_ACTIVE;
    atomic_store_explicit(&w->thread, 0, memory_order_relaxed);
    atomic_compare_exchange_strong(&w->state, &active, WATCH_IDLE);
}

static inline bool watch_expired(const struct watch *w)
{
    return atomic_load_explicit(&w->state, memory_order_acquire) == WATCH_EXPIRED;
}

/** Whether the call was stopped for memory: it can continue with the same record. */
static inline bool watch_expired_for_memory(const struct watch *w)
{
    return watch_expired(w) && atomic_load_explicit(&w->for_memory, memory_order_acquire);
}

/**
 * Whether the element that runs is the element that the watch expired for. That element may have
 * ended between the watchdog's check and the stop; then the next element is not to blame.
 * @thread the owner
 */
bool watchdog_is_due(const struct watch *w);

/** Whether the element that runs is past its deadline. @thread the owner */
static inline bool watch_is_late(const struct watch *w)
{
    return watchdog_is_due(w) && !watch_expired_for_memory(w);
}

/** Stop the running call soon, whatever its deadline. @thread any */
void watchdog_hurry(struct watch *w);

/** The call has ended: if its watch has expired, later calls must not be stopped for it.
 * @thread the owner */
void watchdog_forgive(struct watch *w);
