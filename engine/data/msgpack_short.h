/*
 * The short forms of msgpack, which most values have, for loops that pass many of them. Pure.
 */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"

extern const uint8_t msgpack_short_sizes[256]; /**< by the first byte */

/** The size of the value at a place, if its first byte tells it and all of it is there; else 0. */
static inline size_t msgpack_short_size(struct slice bytes, size_t at)
{
    size_t size = at < bytes.size ? msgpack_short_sizes[(uint8_t)bytes.data[at]] : 0;
    return size > 0 && size <= bytes.size - at ? size : 0;
}
