/*
 * The Lua module `world`: one machine with a job that runs alone, its files, and its faults.
 * world.c describes each function.
 */
#pragma once

#include <lauxlib.h>

#include "instance.h"

/** Returns a new state that has the module, and at index 1 what the file returns.
 *  @param more  further functions of the module; or NULL */
lua_State *world_open(const char *path, const luaL_Reg *more);
/** Call the function at index 1 with the value at 2. Its error fails the seed. */
void world_run(lua_State *L);

/** For any state, outside a seed: an error ends the program. */
void world_load(lua_State *L, const char *path);
void world_call(lua_State *L, int arguments, int results);

struct instance *world_instance(void);
/** Wait until the instance is down, or takes a command. */
void world_wait(void);
