/*
 * `tidemill health`: asks a job whether it hangs (runtime/run/service/service.h). A job that does
 * not answer in time counts as hanging.
 *
 *     engine.health(data directory, timeout in ms, with results) -> state, and a sentence
 *
 * The states are "healthy", "hangs", "silent", "starting", "stopped" and "unknown". A healthy job
 * has a sentence only if it waits for something. With results, a job whose results are not getting
 * out is "stalled".
 */
#pragma once

#include <lauxlib.h>

extern const luaL_Reg health_functions[];
