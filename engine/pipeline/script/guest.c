#include "pipeline/script/guest.h"

#include <link.h>
#include <ucontext.h>

#include <lauxlib.h>

#include "base/clock.h"
#include "base/limits.h"
#include "base/lock.h"
#include "base/thread.h"
#include "pipeline/flow/graph.h"
#include "pipeline/script/loading.h"
#include "pipeline/script/source_text.h"

#define GUEST_LOOK_US 50000
/* A guest is stuck if its watch has expired for so many looks. That is well before the watchdog
 * would end the process. Looks are counted, because the clock goes on while a process is frozen. */
#define GUEST_STUCK_LOOKS  80
#define GUEST_PARK_SIGNAL  SIGRTMIN
#define GUEST_PARK_US      2000000
#define GUEST_PARK_STEP_US 500

enum guest_turn { GUEST_RUNS, GUEST_ASKS, GUEST_RETURNED, GUEST_ENDED };

struct guest {
    struct source_text source;
    struct lua_options options;
    int64_t deadline_ms;
    const char *module;

    /* The owner's. */
    pthread_t thread;
    bool has_thread;
    bool is_stuck;
    struct buffer answer;

    /* The guest's. */
    struct script_state lua;
    struct mill_control control;
    struct watch watch;
    atomic_bool is_watched;
    atomic_bool is_parked;
    _Atomic uintptr_t libc_start; /* it is not parked within this code */
    _Atomic uintptr_t libc_size;

    pthread_mutex_t lock; /* guards `turn`; the fields after it belong to whose turn it is */
    pthread_cond_t changed;
    enum guest_turn turn;
    struct slice bytes;
    struct error end; /* code not 0: the guest must end */
};

static _Thread_local struct guest *this_guest;

static void pass_turn(struct guest *g, enum guest_turn turn)
{
    LOCKED(&g->lock);
    g->turn = turn;
    pthread_cond_signal(&g->changed);
    while (turn != GUEST_ENDED && g->turn != GUEST_RUNS) {
        pthread_cond_wait(&g->changed, &g->lock);
    }
}

/* --- the guest's thread --- */

static void begin_turn(struct guest *g)
{
    g->control.call++;
    g->control.time_ms = (double)clock_now_ms(&clock_machine);
    watch_enter(&g->watch);
}

static void end_turn(struct guest *g)
{
    watch_leave(&g->watch);
    if (g->lua.heap.over) {
        error_set(&g->end, MILL_ENOMEM, "%sit needs more than %zu MiB of memory (memory_max)",
                  g->watch.place, (size_t)(g->options.memory_max / MIB));
    } else if (watch_expired(&g->watch)) {
        error_set(&g->end, MILL_EDEADLINE,
                  "%sit has computed for more than %g s at a time (deadline)", g->watch.place,
                  (double)g->deadline_ms / 1000);
    }
    watchdog_forgive(&g->watch);
}

/* As a hook, it raises at each instruction, so no pcall of the script can go on. */
static void unwind_guest(lua_State *L, lua_Debug *frame)
{
    (void)frame;
    luaL_error(L, "stopped");
}

static int ask_owner(lua_State *L)
{
    struct guest *g = this_guest;
    g->bytes.data = luaL_checklstring(L, 1, &g->bytes.size);
    end_turn(g);
    if (g->end.code == 0) {
        pass_turn(g, GUEST_ASKS);
    }
    if (g->end.code != 0) {
        lua_sethook(L, unwind_guest, LUA_MASKCALL | LUA_MASKRET | LUA_MASKCOUNT, 1);
        return luaL_error(L, "stopped");
    }
    begin_turn(g);
    lua_pushlstring(L, g->bytes.data, g->bytes.size);
    return 1;
}

/* Leaves the function that takes the calls on the stack. */
static int load_guest(struct guest *g, struct error *e)
{
    struct loading l = {"plan", &g->source, .control = &g->control};
    int rc = script_push(&g->lua, g->module, "start", e);
    rc = rc == 0 ? loading_run(&g->lua, &l, e) : rc;
    if (rc != 0) {
        return rc;
    }
    heap_lift(&g->lua.heap);
    lua_pushcfunction(g->lua.L, ask_owner);
    heap_lower(&g->lua.heap);
    return script_call(&g->lua, 2, 1, e);
}

static void take_call(struct guest *g)
{
    lua_State *L = g->lua.L;
    struct error e = {0};
    lua_settop(L, 1);
    lua_pushvalue(L, 1);
    heap_lift(&g->lua.heap);
    lua_pushlstring(L, g->bytes.data, g->bytes.size);
    heap_lower(&g->lua.heap);
    begin_turn(g);
    int rc = script_call(&g->lua, 1, 1, &e);
    end_turn(g);
    if (g->end.code == 0 && rc != 0) {
        g->end = e;
    } else if (g->end.code == 0) {
        g->bytes.data = lua_tolstring(L, -1, &g->bytes.size);
        pass_turn(g, GUEST_RETURNED);
    }
}

static void *run_guest(void *context)
{
    struct guest *g = this_guest = context;
    sigset_t parking;
    sigemptyset(&parking);
    sigaddset(&parking, GUEST_PARK_SIGNAL);
    pthread_sigmask(SIG_UNBLOCK, &parking, NULL);
    if (script_state_open(&g->lua, &g->options, &g->end) == 0) {
        /* With MILL_READING the watchdog stops a call at once: there is no record to finish. */
        g->control = (struct mill_control){.op = MILL_READING};
        watchdog_add(&g->watch, g->lua.L, &g->control, LIMIT_LOAD_MS);
        g->is_watched = true;
        loading_begin(&g->watch, &g->lua.heap);
        (void)loading_end(&g->watch, &g->lua.heap, load_guest(g, &g->end), &g->end);
        g->control.random[0] = (uint64_t)clock_elapsed_us();
        watch_allow(&g->watch, g->deadline_ms);
        while (g->end.code == 0) {
            take_call(g);
        }
        g->is_watched = false;
        watchdog_remove(&g->watch);
        script_state_close(&g->lua);
    }
    pass_turn(g, GUEST_ENDED);
    return NULL;
}

static uintptr_t instruction_of(const ucontext_t *context)
{
#ifdef __x86_64__
    return (uintptr_t)context->uc_mcontext.gregs[REG_RIP];
#else
    return (uintptr_t)context->uc_mcontext.pc;
#endif
}

/* In the C library it may hold a lock of malloc, which other threads need. And once it has left its
 * call, it takes the watchdog's lock, and ends by itself. */
static void park_guest(int number, siginfo_t *about, void *context)
{
    (void)number;
    (void)about;
    struct guest *g = this_guest;
    /* A tick of the watchdog hides where the thread was. */
    bool is_in_tick = sigismember(&((ucontext_t *)context)->uc_sigmask, SIGPROF) == 1;
    if (g == NULL || g->watch.thread == 0 || is_in_tick ||
        instruction_of(context) - g->libc_start < g->libc_size) {
        return;
    }
    g->is_parked = true;
    for (;;) {
        pause();
    }
}

/* --- the owner --- */

struct guest *guest_create(const struct job_script *script, const char *module)
{
    struct guest *g = memory_zero(1, sizeof *g);
    source_text_copy(&g->source, script->source);
    memory_free(g->source.path);
    g->source.path = memory_text(script->source->path);
    g->options = (struct lua_options){script->modules, script->memory_max, script->jit_off};
    g->deadline_ms = script->deadline_ms;
    g->module = module;
    buffer_init(&g->answer, INT32_MAX);
    pthread_mutex_init(&g->lock, NULL);
    condition_init(&g->changed);
    return g;
}

static void join_guest(struct guest *g)
{
    pthread_join(g->thread, NULL);
    g->has_thread = false;
}

void guest_destroy(struct guest *g)
{
    if (g == NULL || g->is_stuck) {
        return;
    }
    if (g->has_thread) {
        error_set(&g->end, MILL_ESTOPPED, "stopped");
        pass_turn(g, GUEST_RUNS);
        join_guest(g);
    }
    pthread_cond_destroy(&g->changed);
    pthread_mutex_destroy(&g->lock);
    buffer_deinit(&g->answer);
    source_text_deinit(&g->source);
    memory_free(g);
}

static int find_libc(struct dl_phdr_info *object, size_t size, void *context)
{
    (void)size;
    struct guest *g = context;
    for (int i = 0; i < object->dlpi_phnum; i++) {
        uintptr_t start = object->dlpi_addr + object->dlpi_phdr[i].p_vaddr;
        if ((uintptr_t)getpid - start < object->dlpi_phdr[i].p_memsz) {
            g->libc_start = start;
            g->libc_size = object->dlpi_phdr[i].p_memsz;
        }
    }
    return 0;
}

static void try_parking(struct guest *g)
{
    int64_t until_us = clock_elapsed_us() + GUEST_PARK_US;
    while (!g->is_parked && g->watch.thread != 0 && clock_elapsed_us() < until_us) {
        pthread_kill(g->thread, GUEST_PARK_SIGNAL);
        usleep(GUEST_PARK_STEP_US);
    }
}

/* The watch can be removed only from a state that does not run. */
static void abandon_guest(struct guest *g)
{
    struct sigaction parking = {.sa_sigaction = park_guest, .sa_flags = SA_SIGINFO | SA_RESTART};
    sigfillset(&parking.sa_mask);
    sigaction(GUEST_PARK_SIGNAL, &parking, NULL);
    dl_iterate_phdr(find_libc, g);
    try_parking(g);
    g->libc_size = 0; /* it never leaves the library, so it most likely waits for the system */
    try_parking(g);
    pthread_detach(g->thread);
    if (g->watch.thread != 0) {
        watchdog_remove(&g->watch);
    }
    g->is_stuck = true;
}

/* @return GUEST_RUNS: it is stuck */
static enum guest_turn await_guest(struct guest *g, const atomic_bool *is_stopped)
{
    LOCKED(&g->lock);
    for (int looks = 0; g->turn == GUEST_RUNS && looks < GUEST_STUCK_LOOKS;) {
        int64_t us = clock_elapsed_us() + GUEST_LOOK_US;
        struct timespec until = {us / 1000000, us % 1000000 * 1000};
        if (pthread_cond_timedwait(&g->changed, &g->lock, &until) != 0 && g->is_watched) {
            looks = watch_expired(&g->watch) ? looks + 1 : 0;
            if (*is_stopped) {
                watchdog_hurry(&g->watch);
            }
        }
    }
    return g->turn;
}

static enum guest_turn serve_guest(struct guest *g, const struct guest_owner *owner)
{
    enum guest_turn turn = GUEST_RUNS;
    while ((turn = await_guest(g, owner->is_stopped)) == GUEST_ASKS) {
        buffer_trim(&g->answer, MIB);
        if (*owner->is_stopped || !owner->answer(owner->context, g->bytes, &g->answer)) {
            error_set(&g->end, MILL_ESTOPPED, "stopped");
        }
        g->bytes = buffer_slice(&g->answer);
        pass_turn(g, GUEST_RUNS);
    }
    return turn;
}

static int fail_as_stuck(struct error *e)
{
    return error_set(e, MILL_EFAILED,
                     "it is stuck in a C function, such as a pattern search, and does "
                     "not run again; correct it, and reload the job");
}

int guest_call(struct guest *g, const struct guest_owner *owner, struct slice request,
               struct slice *result, struct error *e)
{
    if (g->is_stuck) {
        return fail_as_stuck(e);
    }
    error_clear(&g->end);
    g->bytes = request;
    pass_turn(g, GUEST_RUNS);
    int failure = g->has_thread ? 0 : thread_try_start(&g->thread, run_guest, g);
    if (failure != 0) {
        return error_set_system(e, failure, "cannot make a thread");
    }
    g->has_thread = true;
    enum guest_turn turn = serve_guest(g, owner);
    if (turn == GUEST_RUNS) {
        abandon_guest(g);
        return fail_as_stuck(e);
    }
    if (turn == GUEST_ENDED) {
        join_guest(g);
        return error_set(e, *owner->is_stopped ? MILL_ESTOPPED : g->end.code, "%s", g->end.message);
    }
    *result = g->bytes;
    return 0;
}
