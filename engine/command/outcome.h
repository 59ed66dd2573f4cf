/* The two forms in which a command tells the Lua half how it has ended. */
#pragma once

#include <lua.h>

#include "base/error.h"

/** Push the exit code for `rc`, and the message or nil. @return 2 */
static inline int outcome_push(lua_State *L, int rc, const struct error *e)
{
    lua_pushinteger(L, rc == 0 ? 0 : error_exit_code(rc));
    lua_pushstring(L, rc == 0 ? NULL : e->message);
    return 2;
}

/** Push nil in place of a result, the message, and the exit code for `rc`. @return 3 */
static inline int outcome_push_failure(lua_State *L, int rc, const struct error *e)
{
    lua_pushnil(L);
    lua_pushstring(L, e->message);
    lua_pushinteger(L, error_exit_code(rc));
    return 3;
}
