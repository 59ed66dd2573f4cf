#include "pipeline/script/loading.h"

#include "base/limits.h"
#include "pipeline/script/values.h"

static void stop_call(void *context)
{
    watchdog_hurry(context);
}

void loading_begin(struct watch *w, struct heap *heap)
{
    heap->on_over = stop_call;
    heap->context = w;
    watch_allow(w, LIMIT_LOAD_MS);
    watch_enter(w);
}

int loading_end(struct watch *w, struct heap *heap, int rc, struct error *e)
{
    watch_leave(w);
    bool is_over = heap->over;
    bool is_late = watch_is_late(w);
    watchdog_forgive(w);
    heap_forgive(heap);
    if (rc == 0 || (!is_late && !is_over)) {
        return rc;
    }
    if (is_over) {
        return error_set(e, MILL_ESCRIPT, "%sloading the script needs more than %zu MiB of memory",
                         w->place, (size_t)(heap->max / MIB));
    }
    return error_set(e, MILL_ESCRIPT,
                     "%sthe script is still loading after %d s; move slow work into the functions "
                     "of its operators",
                     w->place, LIMIT_LOAD_MS / 1000);
}

int loading_run(struct script_state *s, const struct loading *l, struct error *e)
{
    int rc = script_push(s, "tidemill.compile.script", l->function, e);
    if (rc != 0) {
        return rc;
    }
    heap_lift(&s->heap);
    source_text_push(s->L, l->source);
    if (l->control != NULL) {
        lua_pushlightuserdata(s->L, l->control);
        lua_setfield(s->L, -2, "control");
    }
    values_set_flag(s->L, "is_foreign", l->is_foreign);
    lua_pushnumber(s->L, l->operator_id);
    heap_lower(&s->heap);
    return script_call(s, 2, 1, e);
}

/* call(f, handler) -> true, f's result; or false, the message */
static int call(lua_State *L)
{
    struct loading_guard *g = lua_touserdata(L, lua_upvalueindex(1));
    struct error e = {0};
    lua_settop(L, 2);
    lua_insert(L, 1);  /* the handler below the function */
    g->control.call++; /* the watchdog measures from here */
    loading_begin(&g->watch, g->heap);
    int failed = lua_pcall(L, 0, 1, 1);
    int rc = loading_end(&g->watch, g->heap, failed == 0 ? 0 : MILL_EFAILED, &e);
    g->heap->on_over = NULL; /* calls are not stopped any more, so allocations must fail */
    if (rc == MILL_ESCRIPT) {
        lua_pop(L, 1);
        lua_gc(L, LUA_GCCOLLECT, 0);
        lua_pushstring(L, e.message);
    }
    lua_pushboolean(L, rc == 0);
    lua_insert(L, -2);
    return 2;
}

void loading_guard_push(struct loading_guard *g, struct script_state *s)
{
    *g = (struct loading_guard){.heap = &s->heap};
    watchdog_add(&g->watch, s->L, &g->control, LIMIT_LOAD_MS);
    lua_pushlightuserdata(s->L, g);
    lua_pushcclosure(s->L, call, 1);
}

void loading_guard_end(struct loading_guard *g)
{
    watchdog_remove(&g->watch);
}
