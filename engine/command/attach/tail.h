/*
 * Follows the rows of a step while the job runs (docs/internals/attach.md).
 *
 *     engine.tail(data, {request =, run_unsafe =, is_for_one_script =}, take)
 *         ->  why it ended: "enough", "stopped" (Ctrl-C) or "ended" (the job); or nil and a message
 *
 * `request` is that of engine.past_rows. take(lines) gets whole rows as JSON, and returns whether
 * it wants more. With is_for_one_script, a reload is an error.
 *
 * @thread the main thread
 */
#pragma once

#include <lua.h>

int tail_from_lua(lua_State *L);
