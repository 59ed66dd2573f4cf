/*
 * Varints: a number has 7 bits in each byte, the lowest first, and the top bit set in all but its
 * last byte. Stored data has them, and so have several formats and protocols.
 *
 * Pure. @thread any
 */
#pragma once

#include <stdint.h>

#include "base/buffer.h"
#include "base/bytes.h"

#define VARINT_BYTES_MAX 10

/** A signed number in a form whose varint is short near zero: 0, -1, 1, -2 become 0, 1, 2, 3. */
static inline uint64_t varint_zigzag(int64_t v)
{
    return (uint64_t)v << 1 ^ (v < 0 ? UINT64_MAX : 0);
}

static inline int64_t varint_unzigzag(uint64_t v)
{
    return (int64_t)(v >> 1 ^ -(v & 1));
}

/** @return the end of what was written */
static inline char *varint_put(char *at, uint64_t v)
{
    for (; v >= 0x80; v >>= 7) {
        *at++ = (char)(v | 0x80);
    }
    *at = (char)v;
    return at + 1;
}

/** Append a number. @return as buffer_append; the failure also sticks in the buffer */
static inline int varint_append(struct buffer *into, uint64_t v)
{
    char bytes[VARINT_BYTES_MAX];
    return buffer_append(into, bytes, (size_t)(varint_put(bytes, v) - bytes));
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

/**
 * Bits beyond the 64th are dropped.
 * @return the end of the varint; NULL if it is cut off, or has more than VARINT_BYTES_MAX bytes
 */
__attribute__((always_inline)) static inline const char *varint_get(const char *at, const char *end,
                                                                    uint64_t *v)
{
    if (at < end && (uint8_t)*at < 0x80) {
        *v = (uint8_t)*at;
        return at + 1;
    }
    uint64_t sum = 0;
#pragma GCC unroll 10
    for (unsigned shift = 0; shift < 64; shift += 7) {
        if (at >= end) {
            break;
        }
        uint8_t byte = (uint8_t)*at++;
        sum |= (uint64_t)(byte & 0x7f) << shift;
        if (byte < 0x80) {
            *v = sum;
            return at;
        }
    }
    return NULL;
}

static inline uint64_t varint_read(struct reader *in)
{
    uint64_t v = 0;
    const char *end = varint_get((const char *)in->at, (const char *)in->end, &v);
    in->at = end == NULL ? in->end : (const uint8_t *)end;
    in->failed = in->failed || end == NULL;
    return v;
}

/** The reader fails if the number has more than 32 bits. */
static inline uint32_t varint_read_u32(struct reader *in)
{
    uint64_t v = varint_read(in);
    in->failed = in->failed || v > UINT32_MAX;
    return (uint32_t)v;
}
