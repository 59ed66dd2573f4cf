/*
 * The engine as the command line sees it: the module tidemill.engine with what runtime/run/launch.h
 * and command/tools.h have, and launches that can run:
 *
 *     launch:run(options)                         -> exit code, message, whether it was stopped
 *     launch:open(options), launch:step(), launch:close()
 *                                                 a job epoch by epoch, for tests
 *     launch:reload(request), launch:finish()     between its steps, and after the last one
 *
 * @thread the main thread
 */
#pragma once

#include <lua.h>

#include "pipeline/script/lua_state.h"

/** Make require("tidemill.engine") work in a state. */
void command_preload(lua_State *L, const struct embedded_module *modules);
