#include "pipeline/script/typed_call.h"

#include <signal.h>
#include <stdatomic.h>

#include <lauxlib.h>

#include "base/limits.h"

/* A signal handler gets no context. */
static _Atomic(struct watch *) running;
static atomic_bool is_interrupted;
static atomic_bool is_noted;

static void note_interrupt(int number)
{
    (void)number;
    atomic_store(&is_noted, true);
}

void typed_call_note_interrupts(void)
{
    struct sigaction action = {.sa_handler = note_interrupt, .sa_flags = SA_RESTART};
    atomic_store(&is_noted, false);
    sigaction(SIGINT, &action, NULL);
}

bool typed_call_notes_interrupts(void)
{
    struct sigaction now;
    return sigaction(SIGINT, NULL, &now) == 0 && now.sa_handler == note_interrupt;
}

bool typed_call_take_interrupt(void)
{
    return atomic_exchange(&is_noted, false);
}

/* Does only what a signal handler may do: it sets `hurry`, which the watchdog polls during the
 * call. */
static void on_interrupt(int number)
{
    struct watch *w = atomic_load(&running);
    if (w == NULL || atomic_exchange(&is_interrupted, true)) {
        signal(number, SIG_DFL);
        raise(number);
        return;
    }
    atomic_store_explicit(&w->hurry, true, memory_order_relaxed);
}

static void stop_for_memory(void *context)
{
    watchdog_hurry(context);
}

static int call_interruptible(lua_State *L, struct loading_guard *g)
{
    struct sigaction action = {.sa_handler = on_interrupt};
    struct sigaction before;
    atomic_store(&is_interrupted, false);
    atomic_store(&running, &g->watch);
    sigaction(SIGINT, &action, &before);
    if (typed_call_take_interrupt()) {
        atomic_store(&is_interrupted, true);
        watchdog_hurry(&g->watch);
    }
    int rc = lua_pcall(L, 0, LUA_MULTRET, 1);
    sigaction(SIGINT, &before, NULL);
    if (rc == 0 && atomic_load(&is_interrupted) && before.sa_handler == note_interrupt) {
        atomic_store(&is_noted, true); /* the call ended before the watchdog looked */
    }
    atomic_store(&running, NULL);
    return rc;
}

static int push_failure(lua_State *L, const struct loading_guard *g, bool is_over)
{
    if (is_over) {
        lua_settop(L, 0);
        lua_gc(L, LUA_GCCOLLECT, 0);
        lua_pushfstring(L, "%sthis needs more than %d MiB of memory", g->watch.place,
                        (int)(g->heap->max / MIB));
    }
    lua_pushboolean(L, false);
    lua_insert(L, -2);
    lua_pushboolean(L, !is_over && atomic_load(&is_interrupted));
    return 3;
}

/* call(f, handler) -> true, f's results; or false, message, whether Ctrl-C stopped it */
static int call(lua_State *L)
{
    struct loading_guard *g = lua_touserdata(L, lua_upvalueindex(1));
    lua_settop(L, 2);
    lua_insert(L, 1); /* the handler below the function */
    g->control.call++;
    g->heap->on_over = stop_for_memory;
    g->heap->context = &g->watch;
    g->watch.place[0] = '\0';
    watch_allow_all(&g->watch);
    watch_enter(&g->watch);
    int rc = call_interruptible(L, g);
    watch_leave(&g->watch);
    bool is_over = g->heap->over;
    watchdog_forgive(&g->watch);
    heap_forgive(g->heap);
    g->heap->on_over = NULL;
    if (rc != 0 || is_over) {
        return push_failure(L, g, is_over);
    }
    lua_pushboolean(L, true);
    lua_replace(L, 1);
    return lua_gettop(L);
}

void typed_call_push(struct loading_guard *g, lua_State *L)
{
    lua_pushlightuserdata(L, g);
    lua_pushcclosure(L, call, 1);
}
