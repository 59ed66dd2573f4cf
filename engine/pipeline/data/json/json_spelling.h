/*
 * Numbers that keep their text: those that the engine would write in another way, such as 1.50,
 * 1e3, -0.0, or more digits than a double holds. The functions for Lua are in base/members_ffi.h.
 *
 * Pure. @thread any
 */
#pragma once

#include <stdbool.h>

#include "base/bytes.h"
#include "base/ffi.h"

/**
 * The text of the number that a cursor has just read in an object or an array, if that number keeps
 * its text. @return borrowed; empty for all other values
 */
struct slice json_spelling(const struct mill_cursor *c);

/** Whether a number has more digits than every double keeps. Zeros at its ends do not count. */
bool json_spelling_is_long(struct slice text);

/** Whether mill_pack_spelled would write a number with this text. */
bool json_spelling_is_packed(struct slice text, double v);
