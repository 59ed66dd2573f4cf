/*
 * A copy of a job's store after one batch, from which the prompt reads (docs/internals/attach.md).
 *
 *     engine.snapshot(data)             ->  snapshot, the number of its batch
 *     snapshot:find(name)               ->  the operator's name, whether its values are its rows
 *     snapshot:script()                 ->  the script of that batch (runtime/control/history.h)
 *     snapshot:node_of(launch, name)    ->  the id of that operator's node, or nil
 *     snapshot:write_keys(folder, name, has_details)      ->  counts (state_rows.h)
 *     snapshot:write_step(folder, launch, closes_windows) ->  counts. The launch has one step that
 *                                           is to be seen (compile/steps.lua), and is used up
 *     snapshot:close()
 *
 * The counts are {rows, wrapped, only_held, failed}. After a failure: nil and a message.
 *
 * @thread the main thread. Slow work runs in another, while this one shows the progress
 */
#pragma once

#include <lua.h>

int snapshot_from_lua(lua_State *L);
