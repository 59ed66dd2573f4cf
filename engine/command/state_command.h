/*
 * The C half of `tidemill state --set, --delete, --import, --export`. Each works on a running job
 * (runtime/run/state_call.h), or on its data directory if no job runs.
 *
 *     engine.edit_state(data, {text = or file =, operator =})  -> what state_call_pack says
 *     engine.export_state(data, file, operator)                -> keys, batch
 *
 * The file "-" is standard input or output. After a failure: nil, message, exit code.
 */
#pragma once

#include <lua.h>

#include "job/past/folder.h"

int state_command_edit(lua_State *L);
int state_command_export(lua_State *L);

/** Copy the store of a data directory, as of its newest batch, to `store` in a command's folder. */
int state_command_copy_store(const char *path, const struct past_fork_folder *folder,
                             struct error *e);
