/*
 * What lua/tidemill/tools/finding.lua needs to find a job, and to act as its owner
 * (job/start/owner.h):
 *
 *     engine.services()            -> the folder with the data directories of services
 *     engine.look_at(data)         -> nil: no job is there; or a table with
 *                                     stranger   its owner's name, if that is another user
 *                                     is_closed  this user may not look inside
 *                                     notes      of its lock (job/start/lock_file.h)
 *     engine.running_jobs()        -> the data directories of the jobs that this user runs,
 *                                     and the failing scripts of folders (command/child.h)
 *     engine.act_as_owner(data)    -> the user's name if root has become one, else false;
 *                                     or nil, message, exit code
 *     engine.leave_owner(), engine.stay_owner()
 *     engine.with_reach(path, f, ...)   -> what f(...) returns, called after owner_reach
 *     engine.set_variable(name, value)  of the environment
 *
 * @thread the main thread
 */
#pragma once

#include <lauxlib.h>

extern const luaL_Reg job_search_functions[];
