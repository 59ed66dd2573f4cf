#include "pipeline/script/values.h"

#include <lauxlib.h>

#include "base/memory.h"
#include "pipeline/data/msgpack.h"

/* Their addresses are the keys in the registry. */
static const char null_key;
static const char unpack_key;

void values_push_pointer(lua_State *L, const void *p)
{
    union {
        const void *in;
        void *out;
    } both = {.in = p};
    lua_pushlightuserdata(L, both.out);
}

static void registry_set(lua_State *L, const char *key)
{
    values_push_pointer(L, key);
    lua_insert(L, -2);
    lua_rawset(L, LUA_REGISTRYINDEX);
}

static void registry_get(lua_State *L, const char *key)
{
    values_push_pointer(L, key);
    lua_rawget(L, LUA_REGISTRYINDEX);
}

bool values_flag(lua_State *L, int table, const char *field)
{
    lua_getfield(L, table, field);
    bool flag = lua_toboolean(L, -1) != 0;
    lua_pop(L, 1);
    return flag;
}

struct slice values_text(lua_State *L, int table, const char *field)
{
    struct slice text = {NULL, 0};
    lua_getfield(L, table, field);
    text.data = lua_tolstring(L, -1, &text.size);
    lua_pop(L, 1);
    return text;
}

double values_number(lua_State *L, int table, const char *field)
{
    lua_getfield(L, table, field);
    double number = lua_tonumber(L, -1);
    lua_pop(L, 1);
    return number;
}

void values_add_texts(lua_State *L, int list, struct texts *into)
{
    for (int i = 1; i <= (int)lua_objlen(L, list); i++) {
        lua_rawgeti(L, list, i);
        texts_add(into, memory_text(lua_tostring(L, -1)));
        lua_pop(L, 1);
    }
}

void values_set_flag(lua_State *L, const char *field, bool flag)
{
    lua_pushboolean(L, flag);
    lua_setfield(L, -2, field);
}

void values_set_text(lua_State *L, const char *field, const char *text)
{
    lua_pushstring(L, text);
    lua_setfield(L, -2, field);
}

void values_set_number(lua_State *L, const char *field, double number)
{
    lua_pushnumber(L, number);
    lua_setfield(L, -2, field);
}

void values_bind(lua_State *L)
{
    lua_getfield(L, -1, "null");
    registry_set(L, &null_key);
    lua_getfield(L, -1, "unpack_for_c");
    registry_set(L, &unpack_key);
}

void values_push_null(lua_State *L)
{
    registry_get(L, &null_key);
}

int values_push_msgpack(lua_State *L, struct slice bytes, size_t *used)
{
    size_t size = 0;
    int rc = msgpack_scan(bytes.data, bytes.size, &size);
    if (rc != 0) {
        return rc;
    }
    luaL_checkstack(L, 3, "for a value");
    registry_get(L, &unpack_key);
    values_push_pointer(L, bytes.data);
    lua_pushnumber(L, (double)size);
    lua_call(L, 2, 1);
    if (used != NULL) {
        *used = size;
    }
    return 0;
}
