/*
 * Values on the stack of a Lua state. script/marshal/maker.h says what msgpack becomes.
 *
 * These functions raise Lua errors if memory is short: call them inside a pcall.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include <lua.h>

#include "base/bytes.h"
#include "base/text.h"

/** Push the msgpack value at the start of the bytes. It does not point into them.
 * @param used  out, may be NULL: the value's size in bytes
 * @return 0, or MILL_ECORRUPT with nothing pushed */
int values_push_msgpack(lua_State *L, struct slice bytes, size_t *used);

/** Push an address as light userdata. */
void values_push_pointer(lua_State *L, const void *p);

/** Push mill.null, which stands for nil where a nil would end a loop or leave a hole. */
void values_push_null(lua_State *L);

/** Whether a field is true in the table at stack index `table`. */
bool values_flag(lua_State *L, int table, const char *field);
/** Return the text in such a field, which the table keeps alive. `data` is NULL if it has none. */
struct slice values_text(lua_State *L, int table, const char *field);
/** Return the number in such a field, or 0. */
double values_number(lua_State *L, int table, const char *field);
/** Append copies of the texts in the list at stack index `list`. */
void values_add_texts(lua_State *L, int list, struct texts *into);

/* These set a field of the table on top of the stack. A text that is NULL sets nil. */
void values_set_flag(lua_State *L, const char *field, bool flag);
void values_set_text(lua_State *L, const char *field, const char *text);
void values_set_number(lua_State *L, const char *field, double number);

/** Makes values/values.lua known to these functions. The module is on top of the stack and stays
 * there. */
void values_bind(lua_State *L);
