#include "pipeline/script/lua_state.h"

#include <stdio.h>
#include <string.h>

#include <lauxlib.h>
#include <luajit.h>
#include <lualib.h>

#include "base/check.h"
#include "base/log.h"
#include "pipeline/script/jit_settings.h"
#include "pipeline/script/values.h"

/* The speed of a major cycle relative to that of allocation, in percent. No minor collection runs
 * meanwhile, so at LuaJIT's 200 garbage piles up and counts against the limit. */
#define GC_STEP_PERCENT 2000

/* Most of what is allocated at the start stays, so the first collection waits for this size. It is
 * half of the least memory_max. */
#define GC_FIRST_BYTES ((size_t)4 << 20)

static const char jit_settings[] = "jit.opt.start(" JIT_OPTIMIZATIONS ", " JIT_THRESHOLDS ")";

/* require marks a module while it is loaded, and after an error it refuses the module for good. But
 * a limit or Ctrl-C may stop a script at the very call that loads one. */
static void forget_attempt(lua_State *L, const char *module)
{
    lua_getfield(L, LUA_REGISTRYINDEX, "_LOADED");
    lua_pushnil(L);
    lua_setfield(L, -2, module);
    lua_pop(L, 1);
}

static int load_module(lua_State *L)
{
    const struct embedded_module *module = lua_touserdata(L, lua_upvalueindex(1));
    lua_settop(L, 0);
    forget_attempt(L, module->name);
    if (luaL_loadbuffer(L, module->code, module->size, module->name) != 0) {
        return lua_error(L);
    }
    lua_pushstring(L, module->name);
    lua_call(L, 1, 1);
    if (lua_isnil(L, -1)) {
        lua_pushboolean(L, true); /* as require does for a module that it has marked */
    }
    return 1;
}

static void preload(lua_State *L, const struct embedded_module *modules)
{
    lua_getglobal(L, "package");
    lua_getfield(L, -1, "preload");
    for (const struct embedded_module *m = modules; m->name != NULL; m++) {
        values_push_pointer(L, m);
        lua_pushcclosure(L, load_module, 1);
        lua_setfield(L, -2, m->name);
    }
    lua_pop(L, 2);
}

static void call_require(lua_State *L, const char *module)
{
    lua_getglobal(L, "require");
    lua_pushstring(L, module);
    lua_call(L, 1, 1);
}

static int log_finalizer_error(lua_State *L)
{
    const char *message = lua_tostring(L, -1);
    log_error("a finalizer failed: %s", message != NULL ? message : "(no message)");
    return 0;
}

/* No caller gets the error of a finalizer, only this event. */
static void report_finalizer_errors(lua_State *L)
{
    call_require(L, "jit");
    lua_getfield(L, -1, "attach");
    lua_pushcfunction(L, log_finalizer_error);
    lua_pushliteral(L, "errfin");
    lua_call(L, 2, 0);
    lua_pop(L, 1);
}

/* A restart with -1 sets the next collection to the heap's size times the pause, in percent. */
static void put_off_collection(lua_State *L)
{
    size_t used = (size_t)lua_gc(L, LUA_GCCOUNT, 0) * 1024 + (size_t)lua_gc(L, LUA_GCCOUNTB, 0);
    int pause = lua_gc(L, LUA_GCSETPAUSE, (int)(GC_FIRST_BYTES * 100 / used));
    lua_gc(L, LUA_GCRESTART, -1);
    lua_gc(L, LUA_GCSETPAUSE, pause);
}

static int set_up(lua_State *L)
{
    const struct lua_options *options = lua_touserdata(L, 1);
    put_off_collection(L);
    luaL_openlibs(L);
    report_finalizer_errors(L);
    preload(L, options->modules);
    if (luaL_dostring(L, jit_settings) != 0) {
        return lua_error(L);
    }
    lua_gc(L, LUA_GCSETSTEPMUL, GC_STEP_PERCENT);
    if (options->jit_off) {
        luaJIT_setmode(L, 0, LUAJIT_MODE_ENGINE | LUAJIT_MODE_OFF);
    }
    call_require(L, "tidemill.values.values");
    values_bind(L);
    return 0;
}

/* An error outside of every pcall is a fault of the engine. */
static int panic(lua_State *L)
{
    const char *message = lua_tostring(L, -1);
    log_error("broken invariant: an error outside of a protected call: %s",
              message != NULL ? message : "(no message)");
    check(false);
    return 0;
}

int script_state_open(struct script_state *s, const struct lua_options *options, struct error *e)
{
    s->L = heap_open(&s->heap, options->memory_max);
    if (s->L == NULL) {
        return error_set(e, MILL_ENOMEM, "cannot make a Lua state");
    }
    lua_atpanic(s->L, panic);
    struct lua_options own = *options;
    if (lua_cpcall(s->L, set_up, &own) != 0) {
        error_set(e, MILL_ENOMEM, "cannot set up a Lua state: %s", lua_tostring(s->L, -1));
        script_state_close(s);
        return MILL_ENOMEM;
    }
    return 0;
}

void script_state_close(struct script_state *s)
{
    if (s->L != NULL) {
        s->heap.max = 0; /* for finalizers */
        lua_close(s->L);
        heap_deinit(&s->heap);
    }
    *s = (struct script_state){0};
}

/* Generated code calls the user's functions "f12". */
static bool is_generated_name(const char *name)
{
    return name[0] == 'f' && name[1] != '\0' && strspn(name + 1, "0123456789") == strlen(name + 1);
}

/* Append the user's own frames: chunks of files ("@path"), not the Lua half ("=tidemill.x") nor
 * C, nor those that compile/element_loops.lua adds. */
static void add_user_frames(lua_State *L, luaL_Buffer *b)
{
    lua_Debug frame;
    for (int level = 1; lua_getstack(L, level, &frame) != 0 && level < 64; level++) {
        lua_getinfo(L, "Snl", &frame);
        bool is_hidden = frame.name != NULL && strcmp(frame.name, "(hidden)") == 0;
        if (frame.source[0] != '@' || frame.currentline < 0 || is_hidden) {
            continue;
        }
        char line[256];
        bool named =
            frame.name != NULL && *frame.namewhat != '\0' && !is_generated_name(frame.name);
        int size = snprintf(line, sizeof line, "\n\tat %s:%d%s%s", frame.short_src,
                            frame.currentline, named ? " in " : "", named ? frame.name : "");
        luaL_addlstring(b, line, size < (int)sizeof line ? (size_t)size : sizeof line - 1);
    }
}

/* Push the text of an error at index 1 that is not a string, using its own __tostring if it has
 * one. */
static void push_error_text(lua_State *L)
{
    if (lua_isnumber(L, 1)) {
        lua_pushvalue(L, 1);
        lua_tostring(L, -1);
        return;
    }
    if (luaL_getmetafield(L, 1, "__tostring") != 0) {
        lua_pushvalue(L, 1);
        if (lua_pcall(L, 1, 1, 0) == 0 && lua_isstring(L, -1)) {
            return;
        }
    }
    lua_pushfstring(L, "(error of type %s)", luaL_typename(L, 1));
}

int script_traceback(lua_State *L)
{
    if (lua_type(L, 1) != LUA_TSTRING) {
        if (lua_type(L, 1) == LUA_TLIGHTUSERDATA) {
            return 1; /* a signal of generated code: host_lua.h */
        }
        push_error_text(L);
        lua_replace(L, 1);
    }
    luaL_Buffer b;
    luaL_buffinit(L, &b);
    lua_pushvalue(L, 1);
    luaL_addvalue(&b);
    add_user_frames(L, &b);
    luaL_pushresult(&b);
    return 1;
}

int script_call(struct script_state *s, int argument_count, int result_count, struct error *e)
{
    int function = lua_gettop(s->L) - argument_count;
    heap_lift(&s->heap); /* outside of a pcall nothing may fail */
    lua_pushcfunction(s->L, script_traceback);
    lua_insert(s->L, function);
    heap_lower(&s->heap);
    int rc = lua_pcall(s->L, argument_count, result_count, function);
    lua_remove(s->L, function);
    if (rc == 0) {
        return 0;
    }
    const char *message = lua_tostring(s->L, -1);
    int code = rc == LUA_ERRMEM ? MILL_ENOMEM : MILL_ESCRIPT;
    error_set(e, code, "%s", message != NULL ? message : "unknown error");
    lua_pop(s->L, 1);
    return code;
}

int script_push(struct script_state *s, const char *module, const char *function, struct error *e)
{
    heap_lift(&s->heap);
    lua_getglobal(s->L, "require");
    lua_pushstring(s->L, module);
    int rc = script_call(s, 1, 1, e);
    if (rc == 0) {
        lua_getfield(s->L, -1, function);
        lua_remove(s->L, -2);
    }
    heap_lower(&s->heap);
    if (rc != 0) {
        return rc;
    }
    check(lua_isfunction(s->L, -1));
    return 0;
}
