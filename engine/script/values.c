#include "script/values.h"

#include <lauxlib.h>

#include "base/check.h"
#include "base/error.h"
#include "data/cell.h"
#include "data/key.h"
#include "data/msgpack.h"

#define EXACT_INTEGER_MAX ((uint64_t)1 << 53)

/* Their addresses are the keys in the registry. */
static const char null_key;
static const char object_key;
static const char int64_key;
static const char uint64_key;
static const char view_key;
static const char attach_key;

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

void values_set_markers(lua_State *L)
{
    registry_set(L, &attach_key);
    registry_set(L, &view_key);
    registry_set(L, &object_key);
    registry_set(L, &null_key);
    /* The C API of Lua cannot make an int64_t, so functions of (high, low) do. */
    int rc = luaL_loadstring(L, "local ffi = require 'ffi'\n"
                                "local i, u = ffi.typeof('int64_t'), ffi.typeof('uint64_t')\n"
                                "return function(h, l) return i(h) * 4294967296 + i(l) end,\n"
                                "       function(h, l) return u(h) * 4294967296 + u(l) end");
    check(rc == 0);
    lua_call(L, 0, 2);
    registry_set(L, &uint64_key);
    registry_set(L, &int64_key);
}

static void push_wide(lua_State *L, const char *maker, double high, double low)
{
    registry_get(L, maker);
    lua_pushnumber(L, high);
    lua_pushnumber(L, low);
    lua_call(L, 2, 1);
}

static void push_int64(lua_State *L, int64_t v)
{
    if (v >= -(int64_t)EXACT_INTEGER_MAX && v <= (int64_t)EXACT_INTEGER_MAX) {
        lua_pushnumber(L, (double)v);
        return;
    }
    int64_t high = v >> 32;
    push_wide(L, &int64_key, (double)high, (double)(uint32_t)v);
}

static void push_uint64(lua_State *L, uint64_t v)
{
    if (v <= (uint64_t)INT64_MAX) {
        push_int64(L, (int64_t)v);
        return;
    }
    push_wide(L, &uint64_key, (double)(v >> 32), (double)(uint32_t)v);
}

static void push_record(lua_State *L, const char *json, size_t size)
{
    registry_get(L, &view_key);
    values_push_pointer(L, json);
    lua_pushnumber(L, (double)size);
    lua_call(L, 2, 1);
}

void values_push_null(lua_State *L)
{
    registry_get(L, &null_key);
}

static void push_cell(lua_State *L, const struct mill_cell *cell)
{
    switch ((enum mill_kind)cell->kind) {
    case MILL_BOOLEAN:
        lua_pushboolean(L, cell->len != 0);
        break;
    case MILL_NUMBER:
        lua_pushnumber(L, cell->num);
        break;
    case MILL_INT64:
        push_int64(L, cell->i64);
        break;
    case MILL_UINT64:
        push_uint64(L, cell->u64);
        break;
    case MILL_STRING:
        lua_pushlstring(L, cell->ptr, cell->len);
        break;
    case MILL_RECORD:
        push_record(L, cell->ptr, cell->len);
        break;
    case MILL_EMPTY:
    case MILL_BOXED:
    case MILL_LIST:
    case MILL_PACKED:
    case MILL_BAD:
        lua_pushnil(L);
        break;
    }
}

static bool push_value(lua_State *L, struct slice bytes, size_t *at);

static void show_null(lua_State *L)
{
    if (lua_isnil(L, -1)) {
        lua_pop(L, 1);
        values_push_null(L);
    }
}

/* Note the text of a member. The stack has the table, the name and the value. The table's texts lie
 * below it, from the first one on. */
static void add_text(lua_State *L, struct slice packed, bool *has_texts)
{
    double number = 0;
    struct slice text = msgpack_spelling(packed, &number);
    if (!*has_texts) {
        lua_newtable(L);
        lua_insert(L, -4);
        *has_texts = true;
    }
    lua_pushvalue(L, -2);
    lua_pushlstring(L, text.data, text.size);
    lua_rawset(L, -6);
}

/* Make one table of the two. */
static void attach_texts(lua_State *L, bool is_object)
{
    lua_insert(L, -2);
    registry_get(L, &attach_key);
    lua_insert(L, -3);
    lua_pushboolean(L, is_object);
    lua_call(L, 3, 1);
}

static void push_array(lua_State *L, struct slice bytes, size_t *at, uint32_t count)
{
    bool has_texts = false;
    lua_createtable(L, (int)count, 0);
    for (uint32_t i = 0; i < count; i++) {
        size_t from = *at;
        if (push_value(L, bytes, at)) {
            lua_pushnumber(L, i + 1);
            lua_insert(L, -2);
            add_text(L, (struct slice){bytes.data + from, *at - from}, &has_texts);
            lua_remove(L, -2);
        }
        show_null(L);
        lua_rawseti(L, -2, (int)i + 1);
    }
    if (has_texts) {
        attach_texts(L, false);
    }
}

static void push_map(lua_State *L, struct slice bytes, size_t *at, uint32_t count)
{
    bool has_texts = false;
    lua_createtable(L, 0, (int)count);
    for (uint32_t i = 0; i < count; i++) {
        (void)push_value(L, bytes, at);
        show_null(L);
        size_t from = *at;
        if (push_value(L, bytes, at)) {
            add_text(L, (struct slice){bytes.data + from, *at - from}, &has_texts);
        } else {
            show_null(L);
        }
        lua_rawset(L, -3);
    }
    if (has_texts) {
        attach_texts(L, true);
    } else if (count == 0) {
        registry_get(L, &object_key);
        lua_setmetatable(L, -2);
    }
}

/* Push the value at *at, which moves to its end. msgpack_scan limits the depth.
 * @return whether it has a text */
static bool push_value(lua_State *L, struct slice bytes, size_t *at)
{
    struct msgpack_item item = msgpack_step(bytes, at);
    luaL_checkstack(L, 8, "value nested too deep");
    if (item.scalar.data == NULL) {
        (item.is_map ? push_map : push_array)(L, bytes, at, item.count);
        return false;
    }
    struct mill_cell cell = cell_of_scalar(item.scalar);
    push_cell(L, &cell);
    return cell.known != 0;
}

int values_push_msgpack(lua_State *L, struct slice bytes, size_t *used)
{
    size_t size = 0;
    int rc = msgpack_scan(bytes.data, bytes.size, &size);
    if (rc != 0) {
        return rc;
    }
    size_t at = 0;
    (void)push_value(L, bytes, &at);
    if (used != NULL) {
        *used = at;
    }
    return 0;
}

int values_unpack(lua_State *L)
{
    size_t size = 0;
    size_t used = 0;
    const char *text = luaL_checklstring(L, 1, &size);
    bool is_one = msgpack_scan(text, size, &used) == 0 && used == size;
    lua_pushboolean(L, is_one && values_push_msgpack(L, (struct slice){text, size}, NULL) == 0);
    lua_insert(L, 2);
    return lua_gettop(L) - 1;
}

/* Inside an array, another byte follows each NUL byte. */
static void push_key_string(lua_State *L, const struct key_part *part, bool in_array)
{
    if (!in_array) {
        lua_pushlstring(L, part->string.data, part->string.size);
        return;
    }
    luaL_Buffer plain;
    luaL_buffinit(L, &plain);
    for (size_t i = 0; i < part->string.size; i++) {
        luaL_addchar(&plain, part->string.data[i]);
        i += part->string.data[i] == '\0';
    }
    luaL_pushresult(&plain);
}

static int push_key_value(lua_State *L, struct reader *r, bool in_array);

static int push_key_array(lua_State *L, struct reader *r)
{
    luaL_checkstack(L, 4, "key nested too deep");
    lua_newtable(L);
    for (int i = 1;; i++) {
        int rc = push_key_value(L, r, true);
        if (rc <= 0) {
            return rc == 0 ? 1 : rc;
        }
        lua_rawseti(L, -2, i);
    }
}

/* @return 1: pushed; 0: the end of the array; MILL_ECORRUPT */
static int push_key_value(lua_State *L, struct reader *r, bool in_array)
{
    struct key_part part;
    if (!key_read(r, in_array, &part)) {
        return MILL_ECORRUPT;
    }
    switch (part.type) {
    case KEY_IS_BOOLEAN:
        lua_pushboolean(L, part.boolean);
        return 1;
    case KEY_IS_NUMBER:
        lua_pushnumber(L, part.number);
        return 1;
    case KEY_IS_INT64:
        push_int64(L, part.int64);
        return 1;
    case KEY_IS_UINT64:
        push_uint64(L, part.uint64);
        return 1;
    case KEY_IS_STRING:
        push_key_string(L, &part, in_array);
        return 1;
    case KEY_IS_ARRAY:
        return push_key_array(L, r);
    case KEY_IS_END:
        return 0;
    }
    return MILL_ECORRUPT;
}

int values_push_key(lua_State *L, struct slice key)
{
    struct reader r;
    reader_init(&r, key.data, key.size);
    int top = lua_gettop(L);
    if (push_key_value(L, &r, false) != 1 || reader_left(&r) > 0) {
        lua_settop(L, top);
        return MILL_ECORRUPT;
    }
    return 0;
}
