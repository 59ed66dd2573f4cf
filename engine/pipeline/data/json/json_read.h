/*
 * Reading JSON text (RFC 8259) without allocating: tokens as cells, the members of an object, the
 * elements of an array. formats/json/json_walk.h splits whole chunks; this file is for single
 * documents: nested objects, records that the engine kept, what scripts decode.
 *
 * Numbers: an integer within 2^53 is a NUMBER, a larger integer that fits in 64 bits is INT64 or
 * UINT64, and all other numbers become the nearest double. A number that is too large for a double
 * (1e400) is not a value.
 *
 * Iteration assumes that the text was checked (json_check.h, or the walk): for an unchecked text
 * the values are undefined, but no byte outside is read, and every function returns.
 */
#pragma once

#include "base/bytes.h"
#include "base/ffi.h"
#include "base/memory.h"

/**
 * Reads one value. Strings without escapes, objects and arrays are not copied (RECORD and LIST have
 * their whole text); null is EMPTY.
 * @param token  without blanks around it
 * @return BAD (with the reason) when it is spelled wrong
 */
struct mill_cell json_cell(struct slice token, struct arena *arena);

/** Like json_cell, for a value that is known to have no backslash. */
struct mill_cell json_plain_cell(struct slice token);

/** Like json_cell, for a value in a container, where it may have the mark of a decimal.
 *  @param scratch  holds a string that had escapes, until the next call */
struct mill_cell json_value_cell(struct slice token, struct buffer *scratch);

/** Like mill_json_find (json_find.c), but slow, and for members of any form.
 *  @param at  where the search begins: the text's beginning, or the end of a member's value */
bool json_find_from(struct mill_cursor *c, struct slice text, const char *at, struct slice name,
                    struct buffer *scratch);

/** A member of an object; EMPTY if it is null or missing, or if the text is not an object.
 *  @param scratch  holds a string that had escapes, until the next call */
struct mill_cell json_member(struct slice object, const char *name, struct buffer *scratch);

/** Like json_member, but returns the member's JSON text, which is empty if the member is
 * missing. */
struct slice json_member_text(struct slice object, const char *name);

/** The JSON texts of a member's name and value. An array's element has an empty name. */
struct json_item {
    struct slice name;
    struct slice value;
};

/** Like mill_json_next, but it decodes nothing. @return false: there are no more */
bool json_next_item(struct mill_cursor *c, struct json_item *item);

/** Counts the members of an object, or the elements of an array. */
uint32_t json_count(struct slice container);

/** A value without the blanks around it. */
struct slice json_trim(struct slice text);

/** Returns the position after the value at the beginning of a checked text. */
const char *json_skip(const char *at, const char *end);
