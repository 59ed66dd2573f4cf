/*
 * `tidemill health`: asks a job whether it hangs (run/service/service.h). One that does not answer
 * in time hangs, too.
 *
 *     engine.health(data directory, timeout in ms) -> state, and a sentence unless it is "healthy"
 *
 * The other states are "hangs", "silent", "starting", "stopped" and "unknown".
 */
#pragma once

#include <lua.h>

/** Add the function to the table on top of the stack. */
void health_register(lua_State *L);
