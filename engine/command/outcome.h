/* The forms in which a command gives the Lua half its result. */
#pragma once

#include <lauxlib.h>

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

/** Push a userdata of a class. @param methods  they include __gc  @return its uninitialised bytes
 */
static inline void *outcome_push_object(lua_State *L, size_t size, const char *class_name,
                                        const luaL_Reg *methods)
{
    void *object = lua_newuserdata(L, size);
    if (luaL_newmetatable(L, class_name) != 0) {
        luaL_register(L, NULL, methods);
        lua_pushvalue(L, -1);
        lua_setfield(L, -2, "__index");
    }
    lua_setmetatable(L, -2);
    return object;
}
