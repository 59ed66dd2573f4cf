/*
 * Makes Lua values of msgpack and of encoded keys, and pushes them on the stack.
 *
 * Whole numbers within 2^53 become Lua numbers, larger ones int64_t or uint64_t. nil inside an
 * array or a map becomes mill.null. An empty map is marked, so that it stays an object. The texts
 * of numbers stay with their tables, unseen (lua/tidemill/values/spelling.lua).
 *
 * These functions raise Lua errors if memory is short: call them inside a pcall.
 */
#pragma once

#include <stddef.h>

#include <lua.h>

#include "base/bytes.h"

/** Push the msgpack value at the start of the bytes.
 * @param used  out, may be NULL: its bytes
 * @return 0, or MILL_ECORRUPT with nothing pushed */
int values_push_msgpack(lua_State *L, struct slice bytes, size_t *used);

/** Push an address as light userdata. */
void values_push_pointer(lua_State *L, const void *p);

/** Push mill.null, which stands for nil where a nil would end a loop or leave a hole. */
void values_push_null(lua_State *L);

/** Push a key. @return 0, or MILL_ECORRUPT with nothing pushed */
int values_push_key(lua_State *L, struct slice key);

/** A function for Lua: of a string that is one msgpack value it returns true and the value, of
 * others false. */
int values_unpack(lua_State *L);

/** Take from the stack what a state needs for these functions: mill.null, the metatable of empty
 * objects, the function that makes a view of a record (pointer, bytes), and on top the one that
 * gives a table its texts (table, texts, is_object). */
void values_set_markers(lua_State *L);
