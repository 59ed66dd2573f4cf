/*
 * `tidemill reload --since` and `tidemill undo --repair`: show the difference, ask, and repair
 * (change/fork/repair/repair.h).
 *
 *     engine.repair{data, since, request, choices, version, resend, is_undo, consent, yes, check,
 *                   skips_edits, shows_status}
 *
 * `request` and `choices` are msgpack. `version` is an answer of the method "history", with its
 * text. It returns the exit code, and a message after a failure.
 *
 * @thread the main thread
 */
#pragma once

#include <lua.h>

#include "change/fork/repair/repair.h"

int repairing_from_lua(lua_State *L);

/* --- for rebuilding.c too --- */

/** Warn of the span's edits of state. */
void repairing_say_edits(const struct repair *r);
/** Warn of the rows that stay wrong, after the takeover. */
void repairing_say_listed(const struct repair *r);
