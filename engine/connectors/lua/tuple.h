/*
 * A tuple is a list of texts. It is all that passes between a connector's Lua half and its C half
 * (lua/tidemill/connectors/lua/tuple.lua). Each text is:
 *
 *     u32 size   the bytes   a zero
 *
 * Both halves are ours, so a damaged tuple is a bug. Pure.
 */
#pragma once

#include <stdio.h>
#include <stdlib.h>

#include "base/bytes.h"
#include "base/check.h"

static inline void tuple_add(struct buffer *b, struct slice bytes)
{
    (void)!bytes_add_string(b, bytes.data, bytes.size);
    (void)!buffer_append_byte(b, 0);
}

static inline void tuple_add_text(struct buffer *b, const char *text)
{
    tuple_add(b, slice_of(text));
}

static inline void tuple_add_number(struct buffer *b, double number)
{
    char text[32];
    snprintf(text, sizeof text, "%.17g", number);
    tuple_add_text(b, text);
}

/** Takes the first text off a tuple. Its data is also a C string. */
static inline struct slice tuple_take(struct slice *rest)
{
    check(rest->size > 4 && bytes_get_u32(rest->data) < rest->size - 4);
    struct slice text = {rest->data + 4, bytes_get_u32(rest->data)};
    *rest = (struct slice){text.data + text.size + 1, rest->size - text.size - 5};
    return text;
}

/** @return NULL for an empty text */
static inline const char *tuple_take_optional(struct slice *rest)
{
    struct slice text = tuple_take(rest);
    return text.size == 0 ? NULL : text.data;
}

static inline bool tuple_take_flag(struct slice *rest)
{
    return tuple_take(rest).size > 0;
}

static inline double tuple_take_number(struct slice *rest)
{
    return strtod(tuple_take(rest).data, NULL);
}
