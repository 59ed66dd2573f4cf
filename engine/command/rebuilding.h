/*
 * The command's side of a rebuild, for lua/tidemill/tools/rebuild.lua.
 *
 * @thread the main thread
 */
#pragma once

#include <lua.h>

/**
 * ({data=, plan=, choices=, check=, consent=, skips_edits=, shows_status=, is_of_job=}) -> exit
 * code, message, the options with which the script takes over without a rebuild. Carry out a plan
 * (change/reload/rebuild_plan.h), whether the job runs or not.
 */
int rebuilding_from_lua(lua_State *L);

/**
 * (data, request) -> plan, or false if no state is to be rebuilt; or nil, message, exit code.
 * Review a script for a job that does not run, in that job's working folder.
 */
int rebuilding_review_from_lua(lua_State *L);
