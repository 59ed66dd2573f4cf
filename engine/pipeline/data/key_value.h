/*
 * Encoded keys (data/key.h) as msgpack values, and back. Pure. @thread any
 */
#pragma once

#include "base/bytes.h"
#include "base/ffi.h"

/** @return false: the bytes are not a key */
bool key_to_msgpack(struct slice key, struct buffer *into);
/** @param value  must pass msgpack_scan. @return false if the value cannot be a key */
bool key_of_msgpack(struct slice value, struct buffer *into);
/** Append the value that a cursor has just read in a container, with all its digits.
 * @return false if it is not a scalar that can be a key */
bool key_add_at(struct buffer *key, const struct mill_cursor *c, bool in_array);
