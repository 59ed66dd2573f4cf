/*
 * Copies a msgpack value without the fields that nobody needs, also inside the JSON of records.
 * lua/tidemill/values/needs.lua writes the needs:
 *
 *     need    nothing                 the whole value
 *             count u8, fields        of an object; at most 63
 *             255, need               of the second element of a list of two
 *     field   size of its name u8, size of its need u16, name, need
 *
 * Kept members have their bytes and their order, duplicates too. A value of another form stays
 * whole. So does an object with a name that is escaped or no string. And so does one that lacks a
 * needed field, or has a null there. Most failures have that cause, and their dead letters should
 * show the row, and suggest the right name for a misspelt one.
 *
 * Pure. @thread any
 */
#pragma once

#include "base/buffer.h"

/** Append a value, narrowed. If it has failed, so does `into`. changes/rows.lua declares this too.
 *  @param scratch  may grow as large as the value */
#pragma GCC visibility push(default)
void mill_narrow(struct buffer *into, const struct buffer *value, const char *need, size_t size,
                 struct buffer *scratch);
#pragma GCC visibility pop
