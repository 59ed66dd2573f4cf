#include "pipeline/script/watchdog.h"

#include <lj_obj.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include <lauxlib.h>
#include <luajit.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/lock.h"
#include "base/text.h"
#include "base/thread.h"

#define POLL_MS 20
/* If two checks are further apart than this, the process was stopped or the machine slept. The time
 * beyond it does not count. */
#define PAUSE_US ((int64_t)5 * POLL_MS * 1000)
/* A C function that has not returned this long after its deadline is taken to be stuck. */
#define STUCK_US ((int64_t)10 * 1000 * 1000)
/* LuaJIT rewrites only those parts of its dispatch table whose bit in `dispatchmode` changes. From
 * these values, setting and removing the hook rewrite all parts. */
#define DISPATCH_NO_HOOKS  0x00
#define DISPATCH_ALL_HOOKS 0xff

static struct {
    pthread_mutex_t lock;
    pthread_cond_t wake;
    pthread_t thread;
    bool running;
    bool stopping;
    atomic_bool sleeps;                   /* the next call must wake the thread */
    lua_State *owner;                     /* has the profiler while no state is being stopped */
    _Atomic(struct watch *) stopping_one; /* the watch whose call is being stopped */
    struct sigaction profiler;            /* LuaJIT's handler of SIGPROF */
    struct watch *watches;
    int64_t checked_us; /* time of the last check */
    watchdog_stuck_fn on_stuck;
    void *context;
} dog = {.lock = PTHREAD_MUTEX_INITIALIZER};

static void ignore_sample(void *data, lua_State *L, int samples, int vm_state)
{
    (void)data;
    (void)L;
    (void)samples;
    (void)vm_state;
}

/* The profiler's timer practically never fires: the ticks come from tick(). */
static void give_profiler_to(lua_State *L)
{
    luaJIT_profile_start(L, "i1000000000", ignore_sample, NULL);
}

/* Ignore the signal first: LuaJIT forgets the state before it removes its handler, and the handler
 * would crash in between. */
static void take_profiler_from(lua_State *L)
{
    signal(SIGPROF, SIG_IGN);
    luaJIT_profile_stop(L);
}

/* The handler changes the state without a lock, so it must run on the thread of the call. */
static void tick(const struct watch *w)
{
    pid_t thread = atomic_load_explicit(&w->thread, memory_order_relaxed);
    if (thread != 0) {
        thread_signal(thread, SIGPROF);
    }
}

/* Whether a function of the script runs, or something that it called. */
static bool in_script(lua_State *L)
{
    lua_Debug frame;
    for (int level = 0; lua_getstack(L, level, &frame) != 0; level++) {
        lua_getinfo(L, "S", &frame);
        if (*frame.what != 'C' && !text_starts_with(frame.source, "=tidemill.") &&
            !text_starts_with(frame.source, "=segment")) {
            return true;
        }
    }
    return false;
}

static bool moved(const struct mill_control *seen, const struct mill_control *now)
{
    return now->call != seen->call || now->i != seen->i ||
           memcmp(now->j, seen->j, sizeof now->j) != 0;
}

/* The compiled loop writes these words at the same time, with plain stores. Each word is read
 * whole. If they are of different moments, the loop has moved, which is all that matters here.
 * ThreadSanitizer would report the stores of C around the loop. */
__attribute__((no_sanitize("thread"))) static void read_control(const struct watch *w,
                                                                struct mill_control *now)
{
    const struct mill_control *c = w->control;
    now->call = __atomic_load_n(&c->call, __ATOMIC_RELAXED);
    now->i = __atomic_load_n(&c->i, __ATOMIC_RELAXED);
    for (int d = 0; d < 4; d++) {
        now->j[d] = __atomic_load_n(&c->j[d], __ATOMIC_RELAXED);
    }
}

bool watchdog_is_due(const struct watch *w)
{
    if (watch_expired_for_memory(w)) {
        return atomic_load_explicit(&w->hurry, memory_order_relaxed);
    }
    return watch_expired(w) && !moved(&w->late, w->control);
}

/* True if a pcall in the script caught the error, and the function ended after it. */
static bool has_stopped_here(const struct watch *w)
{
    return w->has_stopped && w->control->op == w->at.op && !moved(&w->at, w->control);
}

/* The lock is held. */
static void disarm(struct watch *w)
{
    if (dog.stopping_one == w) {
        take_profiler_from(w->L);
        give_profiler_to(dog.owner);
        dog.stopping_one = NULL;
        G(w->L)->dispatchmode = DISPATCH_ALL_HOOKS;
    }
    lua_sethook(w->L, NULL, 0, 0);
}

/* Return an expired watch to `state`. */
static void rearm(struct watch *w, enum watch_state state)
{
    pthread_mutex_lock(&dog.lock);
    disarm(w);
    luaJIT_profile_start(w->L, "l", ignore_sample, NULL);
    w->since_us = clock_elapsed_us();
    w->used_us = -1;
    atomic_store_explicit(&w->state, state, memory_order_release);
    pthread_mutex_unlock(&dog.lock);
}

static int nothing(lua_State *L)
{
    (void)L;
    return 0;
}

/* LuaJIT gives up a trace that it was recording when the hook was set, at the next call. Make that
 * call before the traces are flushed, or LuaJIT writes to a trace that is gone. */
static void settle(lua_State *L, const struct watch *w)
{
    lua_rawgeti(L, LUA_REGISTRYINDEX, w->nothing_ref);
    lua_call(L, 0, 0);
}

/* Whether the element that runs may go on to its end, although the heap is over its limit. */
static bool has_grace(lua_State *L, struct watch *w)
{
    int heap_kib = lua_gc(L, LUA_GCCOUNT, 0);
    if (w->grace.heap_kib == 0) {
        /* A compiled loop would run past the end of the element without calling the hook. */
        settle(L, w);
        luaJIT_setmode(L, 0, LUAJIT_MODE_ENGINE | LUAJIT_MODE_FLUSH);
        w->grace = (struct watch_grace){WATCH_GRACE_STEPS, heap_kib + heap_kib / 4};
    }
    if (w->has_stopped || w->grace.steps == 0 || heap_kib > w->grace.heap_kib) {
        return false;
    }
    w->grace.steps--;
    return true;
}

static bool may_stop_for_memory(lua_State *L, struct watch *w)
{
    if ((w->control->op & MILL_READING) != 0 || has_stopped_here(w)) {
        return true;
    }
    return !has_grace(L, w) && in_script(L);
}

static void note_place(lua_State *L, struct watch *w)
{
    lua_Debug frame;
    w->place[0] = '\0';
    for (int level = 0; lua_getstack(L, level, &frame) != 0; level++) {
        lua_getinfo(L, "Sl", &frame);
        if (*frame.source == '@' && frame.currentline > 0) {
            snprintf(w->place, sizeof w->place, "%s:%d: ", frame.short_src, frame.currentline);
            return;
        }
    }
}

/* The hook. It raises an error at every instruction until the watch is forgiven or removed. */
static void stop(lua_State *L, lua_Debug *frame)
{
    (void)frame;
    pthread_mutex_lock(&dog.lock); /* to see all that the watchdog has written to the watch */
    struct watch *w = dog.stopping_one;
    pthread_mutex_unlock(&dog.lock);
    if (!watchdog_is_due(w)) {
        settle(L, w);
        rearm(w, WATCH_ACTIVE);
        return;
    }
    if (watch_expired_for_memory(w) && !may_stop_for_memory(L, w)) {
        return;
    }
    if (!w->has_stopped) {
        note_place(L, w);
    }
    w->has_stopped = true;
    w->at = *w->control;
    luaL_error(L, "stopped");
}

static void set_hook(lua_State *L)
{
    lua_sethook(L, stop, LUA_MASKCALL | LUA_MASKRET | LUA_MASKCOUNT, 1);
}

/* While it compiles, LuaJIT changes its mask of hooks and its dispatch table without a lock. So
 * only the thread of the call may set the hook. The code that this handler interrupts may still
 * overwrite both, so each tick sets them again. */
static void on_tick(int number)
{
    const struct watch *w = dog.stopping_one;
    if (w != NULL && w->thread == thread_id()) {
        G(w->L)->dispatchmode = DISPATCH_NO_HOOKS;
        set_hook(w->L);
        dog.profiler.sa_handler(number);
    }
}

static void expire(struct watch *w, bool for_memory)
{
    if (dog.stopping_one != NULL) {
        return; /* one at a time: this watch expires after the other call has ended */
    }
    w->late = w->seen;
    atomic_store_explicit(&w->for_memory, for_memory, memory_order_release);
    int active = WATCH_ACTIVE;
    if (!atomic_compare_exchange_strong(&w->state, &active, WATCH_EXPIRED)) {
        return; /* the call has just ended */
    }
    w->has_stopped = false;
    w->grace = (struct watch_grace){0};
    dog.stopping_one = w;
#ifdef __SANITIZE_THREAD__
    set_hook(w->L); /* ThreadSanitizer delays a signal until its thread calls the C library */
#endif
    take_profiler_from(dog.owner);
    give_profiler_to(w->L);
    sigaction(SIGPROF, &(struct sigaction){.sa_handler = on_tick, .sa_flags = SA_RESTART}, NULL);
}

/* Processor time of the thread that is inside the call. */
static int64_t processor_time_us(const struct watch *w)
{
    return clock_system_ns((clockid_t)atomic_load_explicit(&w->clock, memory_order_relaxed)) / 1000;
}

/* Whether the call has not moved for its deadline plus more_us, working or waiting. */
static bool is_beyond(const struct watch *w, int64_t now_us, int64_t used_us, int64_t more_us)
{
    int64_t deadline_us = atomic_load_explicit(&w->deadline_us, memory_order_relaxed);
    int64_t wait_us = atomic_load_explicit(&w->wait_us, memory_order_relaxed);
    return used_us - w->used_us > deadline_us + more_us || now_us - w->since_us > wait_us + more_us;
}

static void check_watch(struct watch *w, int64_t now_us)
{
    if (atomic_load_explicit(&w->state, memory_order_acquire) == WATCH_IDLE) {
        w->since_us = now_us;
        w->used_us = -1;
        return;
    }
    struct mill_control now = {0};
    int64_t used_us = processor_time_us(w);
    read_control(w, &now);
    if (moved(&w->seen, &now) || w->used_us < 0) {
        w->seen = now;
        w->since_us = now_us;
        w->used_us = used_us;
    }
    bool is_late = is_beyond(w, now_us, used_us, 0);
    if (watch_expired(w)) {
        if (is_late && watch_expired_for_memory(w)) {
            w->late = now;
            atomic_store_explicit(&w->for_memory, false, memory_order_release);
        }
        if (is_beyond(w, now_us, used_us, STUCK_US) && dog.on_stuck != NULL) {
            dog.on_stuck(dog.context, w);
        }
    } else if (is_late || atomic_load_explicit(&w->hurry, memory_order_relaxed)) {
        expire(w, !is_late);
    }
}

static void check_watches(int64_t now_us)
{
    int64_t pause_us = now_us - dog.checked_us;
    int64_t lost_us = pause_us > PAUSE_US ? pause_us - PAUSE_US : 0;
    dog.checked_us = now_us;
    for (struct watch *w = dog.watches; w != NULL; w = w->next) {
        w->since_us += lost_us;
        check_watch(w, now_us);
    }
    if (dog.stopping_one != NULL) {
        tick(dog.stopping_one);
    }
}

static bool all_are_idle(void)
{
    for (struct watch *w = dog.watches; w != NULL; w = w->next) {
        if (atomic_load(&w->state) != WATCH_IDLE) {
            return false;
        }
    }
    return true;
}

/* A call marks its watch and then reads `sleeps`; here it is the other way round. So at least one
 * of the two sees the other. */
static void sleep_while_idle(void)
{
    atomic_store(&dog.sleeps, true);
    while (!dog.stopping && all_are_idle()) {
        pthread_cond_wait(&dog.wake, &dog.lock);
    }
    atomic_store(&dog.sleeps, false);
    dog.checked_us = clock_elapsed_us();
    for (struct watch *w = dog.watches; w != NULL; w = w->next) {
        w->since_us = dog.checked_us;
        w->used_us = -1; /* work between two calls belongs to neither */
    }
}

/* Threads begin with all signals blocked (base/thread.h). @return this thread's id */
static pid_t accept_ticks(void)
{
    static _Thread_local pid_t thread;
    if (thread == 0) {
        sigset_t ticks;
        sigemptyset(&ticks);
        sigaddset(&ticks, SIGPROF);
        pthread_sigmask(SIG_UNBLOCK, &ticks, NULL);
        thread = thread_id();
    }
    return thread;
}

void watch_enter(struct watch *w)
{
    clockid_t clock = CLOCK_MONOTONIC;
    (void)!pthread_getcpuclockid(pthread_self(), &clock);
    atomic_store_explicit(&w->clock, (int)clock, memory_order_relaxed);
    atomic_store_explicit(&w->thread, accept_ticks(), memory_order_relaxed);
    atomic_store_explicit(&w->hurry, false, memory_order_relaxed);
    atomic_store(&w->state, WATCH_ACTIVE); /* seq_cst: `sleeps` must be read after it */
    if (atomic_load(&dog.sleeps)) {
        pthread_mutex_lock(&dog.lock);
        pthread_cond_signal(&dog.wake);
        pthread_mutex_unlock(&dog.lock);
    }
}

static void wait_for_next_check(void)
{
    struct timespec until;
    clock_gettime(CLOCK_MONOTONIC, &until);
    until.tv_nsec += POLL_MS * 1000000L;
    if (until.tv_nsec >= 1000000000L) {
        until.tv_sec++;
        until.tv_nsec -= 1000000000L;
    }
    pthread_cond_timedwait(&dog.wake, &dog.lock, &until);
}

static void *run(void *unused)
{
    (void)unused;
    pthread_mutex_lock(&dog.lock);
    dog.checked_us = clock_elapsed_us();
    while (!dog.stopping) {
        if (all_are_idle()) {
            sleep_while_idle();
        }
        wait_for_next_check();
        check_watches(clock_elapsed_us());
    }
    pthread_mutex_unlock(&dog.lock);
    return NULL;
}

void watchdog_start(watchdog_stuck_fn on_stuck, void *context)
{
    pthread_mutex_lock(&dog.lock);
    check(!dog.running);
    /* LuaJIT restores this handler when its timer stops. A late signal must not end the process. */
    signal(SIGPROF, SIG_IGN);
    dog.on_stuck = on_stuck;
    dog.context = context;
    dog.stopping = false;
    condition_init(&dog.wake);
    dog.owner = luaL_newstate();
    check(dog.owner != NULL);
    give_profiler_to(dog.owner);
    sigaction(SIGPROF, NULL, &dog.profiler);
    thread_start(&dog.thread, run, NULL);
    dog.running = true;
    pthread_mutex_unlock(&dog.lock);
}

void watchdog_stop(void)
{
    pthread_mutex_lock(&dog.lock);
    check(dog.running && dog.watches == NULL);
    dog.stopping = true;
    pthread_cond_signal(&dog.wake);
    pthread_mutex_unlock(&dog.lock);
    pthread_join(dog.thread, NULL);
    pthread_cond_destroy(&dog.wake);
    take_profiler_from(dog.owner);
    lua_close(dog.owner);
    dog.owner = NULL;
    dog.running = false;
}

void watchdog_add(struct watch *w, lua_State *L, const struct mill_control *control,
                  int64_t deadline_ms)
{
    *w = (struct watch){.L = L, .control = control};
    watch_allow(w, deadline_ms);
    atomic_init(&w->clock, (int)CLOCK_MONOTONIC);
    atomic_init(&w->thread, 0);
    atomic_init(&w->state, WATCH_IDLE);
    atomic_init(&w->hurry, false);
    atomic_init(&w->for_memory, false);
    lua_pushcfunction(L, nothing);
    w->nothing_ref = luaL_ref(L, LUA_REGISTRYINDEX);
    pthread_mutex_lock(&dog.lock);
    check(dog.running);
    /* `owner` has the profiler, so this only makes traces of this state check for hooks. */
    luaJIT_profile_start(L, "l", ignore_sample, NULL);
    w->since_us = clock_elapsed_us();
    w->used_us = -1;
    w->next = dog.watches;
    dog.watches = w;
    pthread_mutex_unlock(&dog.lock);
}

void watchdog_hurry(struct watch *w)
{
    atomic_store_explicit(&w->hurry, true, memory_order_relaxed);
    pthread_cond_signal(&dog.wake);
}

void watchdog_remove(struct watch *w)
{
    pthread_mutex_lock(&dog.lock);
    struct watch **at = &dog.watches;
    while (*at != w) {
        check(*at != NULL);
        at = &(*at)->next;
    }
    *at = w->next;
    disarm(w);
    pthread_mutex_unlock(&dog.lock);
}

void watchdog_forgive(struct watch *w)
{
    if (watch_expired(w)) {
        rearm(w, WATCH_IDLE);
    }
}
