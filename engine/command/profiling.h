/*
 * What `tidemill profile` needs besides its questions, as functions of tidemill.engine:
 *
 *     engine.wait_for_signal(ms)         -> whether SIGINT or SIGTERM came. From the first call on,
 *                                           these do not end the process
 *     engine.make_temporary_folder()     -> its path; or nil, message
 *     engine.remove_temporary_folder(path)   with all that is in it
 *
 * @thread the main thread
 */
#pragma once

#include <lauxlib.h>

extern const luaL_Reg profiling_functions[];
