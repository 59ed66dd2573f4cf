/*
 * Varints: a number has 7 bits in each byte, the lowest first, and the top bit set in all but its
 * last byte.
 *
 * Pure. @thread any
 */
#pragma once

#include <stdint.h>

#include "base/buffer.h"
#include "base/bytes.h"

#define VARINT_BYTES_MAX 10

/** @return the end of what was written */
static inline char *varint_put(char *at, uint64_t v)
{
    for (; v >= 0x80; v >>= 7) {
        *at++ = (char)(v | 0x80);
    }
    *at = (char)v;
    return at + 1;
}

/** Append several numbers. The buffer fails if it has no room. */
static inline void varint_add(struct buffer *into, const uint64_t *numbers, size_t count)
{
    if (buffer_reserve(into, count * VARINT_BYTES_MAX) != 0) {
        into->failed = true;
        return;
    }
    char *at = into->data + into->size;
    for (size_t i = 0; i < count; i++) {
        at = varint_put(at, numbers[i]);
    }
    into->size = (size_t)(at - into->data);
}

static inline uint64_t varint_read(struct reader *in)
{
    uint64_t v = 0;
    for (int shift = 0; shift < 64 && in->at < in->end; shift += 7) {
        uint8_t byte = *in->at++;
        v |= (uint64_t)(byte & 0x7f) << shift;
        if (byte < 0x80) {
            return v;
        }
    }
    in->failed = true;
    return 0;
}

/** The reader fails if the number has more than 32 bits. */
static inline uint32_t varint_read_u32(struct reader *in)
{
    uint64_t v = varint_read(in);
    in->failed = in->failed || v > UINT32_MAX;
    return (uint32_t)v;
}
