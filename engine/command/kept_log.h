/*
 * Keeps the log's lines for a golden case, which compares them. As functions of tidemill.engine:
 *
 *     engine.keep_log()       Keeps lines from now on, and prints none. Warnings that are given
 *                             once in the life of a program may come again, and so may doubts.
 *     engine.take_log()       -> the lines since the last call: a list of {is_warning =, text =}
 *     engine.release_log()    Prints lines again, as text. Doubts are dismissed, as in all tests.
 *
 * @thread the main thread; any thread may log meanwhile
 */
#pragma once

#include <lauxlib.h>

extern const luaL_Reg kept_log_functions[];
