/*
 * Lets LuaJIT's built-in functions take large integers, by a step before their C code.
 *
 * A wrapper in Lua would slow every call, and change the lineages that name the function. Here, a
 * function keeps its identity, its assembly code and its recorder, so traces stay as they are. The
 * recorders give up on the arguments that a step converts, which leaves them to the interpreter.
 *
 * @thread the state's owner
 */
#pragma once

#include "pipeline/script/marshal/marshal.h"

/** values/wholes.lua has the same numbers. */
enum builtin_step {
    BUILTIN_BIT,     /**< a long whole becomes its low 64 bits */
    BUILTIN_FORMAT,  /**< the same, for %x, %o and %u; %f writes all digits of an integer */
    BUILTIN_CONCAT,  /**< a long integer in the list becomes its text */
    BUILTIN_MATH,    /**< a large integer becomes the nearest double */
    BUILTIN_OPERATOR /**< warns if +, - or * wraps around */
};

#pragma GCC visibility push(default)
/** @param functions  a list of built-in functions  @return 0 */
int32_t mill_marshal_extend(lua_State *L, GCtab *context, GCtab *functions, size_t step);
#pragma GCC visibility pop
