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

#include "base/bytes.h"

/** Append a value, narrowed. @param scratch  may grow as large as the value */
void narrow_packed(struct buffer *into, struct slice value, struct slice need,
                   struct buffer *scratch);

/** Whether a value that was narrowed to `kept` has all that `need` asks for.
 *  @param kept  may be damaged */
bool narrow_covers(struct slice kept, struct slice need);
