/*
 * Members of msgpack maps, for code that runs for each key: a name and its value. Pure.
 */
#pragma once

#include "base/bytes.h"
#include "base/ffi.h"

/** The caller appends the value. */
static inline void msgpack_add_name(struct buffer *b, const char *name)
{
    mill_pack_string(b, name, strlen(name));
}

static inline void msgpack_add_number(struct buffer *b, const char *name, double number)
{
    msgpack_add_name(b, name);
    mill_pack_number(b, number);
}

/** Append a string; or nil, if the data of the bytes is NULL. */
static inline void msgpack_add_optional(struct buffer *b, struct slice bytes)
{
    if (bytes.data == NULL) {
        mill_pack_nil(b);
    } else {
        mill_pack_string(b, bytes.data, bytes.size);
    }
}
