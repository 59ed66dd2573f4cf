/*
 * Single values of a record's text, written as their Lua values would be. The functions for whole
 * records are in base/tidemill_ffi.h.
 *
 * Pure. @thread any
 */
#pragma once

#include "base/buffer.h"
#include "base/bytes.h"

/** Append a string as JSON. @param value  with its quotes @return false: an escape is wrong */
bool json_sorted_add_string(struct buffer *b, struct slice value);

/** Append a value as msgpack.
 * @param value  in a container; no object or array @return false: it is spelled wrong */
bool json_sorted_pack_scalar(struct buffer *b, struct slice value);
