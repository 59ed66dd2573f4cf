/*
 * The C half of the seeds of a job that runs alone. cases.lua makes and shrinks a case, in a Lua
 * state that has the engine's planner. play.lua runs it, with the functions of world.h.
 */
#include "base/check.h"
#include "base/memory.h"
#include "kinds.h"
#include "pipeline/script/lua_state.h"
#include "world.h"

static struct script_state maker; /* cases.lua is at index 1 */
static lua_State *player;         /* play.lua is at index 1, and the case at 2 */
static bool (*try_case)(const char *text);

void alone_open(void)
{
    int rc = script_state_open(&maker, &(struct lua_options){.modules = embedded_modules}, NULL);
    check(rc == 0);
    world_load(maker.L, SIM_FOLDER "/job/cases.lua");
    player = world_open(SIM_FOLDER "/job/play.lua", NULL);
}

static char *take_case(int arguments)
{
    world_call(maker.L, arguments, 1);
    char *text = memory_text(lua_tostring(maker.L, -1));
    lua_settop(maker.L, 1);
    return text;
}

char *alone_make_case(uint64_t seed, bool is_cut)
{
    lua_getfield(maker.L, 1, "make");
    lua_pushnumber(maker.L, (double)seed);
    lua_pushboolean(maker.L, is_cut);
    return take_case(2);
}

static int lua_fails(lua_State *L)
{
    lua_pushboolean(L, try_case(luaL_checkstring(L, 1)));
    return 1;
}

char *alone_shrink_case(const char *text, bool (*fails)(const char *text))
{
    try_case = fails;
    lua_getfield(maker.L, 1, "shrink");
    lua_pushstring(maker.L, text);
    lua_pushcfunction(maker.L, lua_fails);
    return take_case(2);
}

uint64_t alone_use_case(const char *text)
{
    lua_settop(player, 1);
    int rc = luaL_loadstring(player, text);
    check(rc == 0);
    world_call(player, 0, 1);
    lua_getfield(player, 2, "seed");
    uint64_t seed = (uint64_t)lua_tonumber(player, -1);
    lua_settop(player, 2);
    return seed;
}

void alone_run(void)
{
    world_run(player);
}
