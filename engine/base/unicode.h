/*
 * The characters of UTF-8: where they begin, and their bytes. text.h checks whether they are valid.
 *
 * Pure. @thread any
 */
#pragma once

#include "base/bytes.h"

#define BYTE_ORDER_MARK "\xef\xbb\xbf"

/** Bytes of a byte order mark at the beginning of a text: 0 or 3. */
static inline size_t utf8_mark_size(struct slice text)
{
    return slice_starts_with(text, BYTE_ORDER_MARK) ? strlen(BYTE_ORDER_MARK) : 0;
}

/** Whether a byte is a continuation byte: one of a character, but not its first. */
static inline bool utf8_continues(char byte)
{
    return ((uint8_t)byte & 0xc0) == 0x80;
}

/** The offset at which the character begins that has the byte text[at]. */
static inline size_t utf8_start(const char *text, size_t at)
{
    while (at > 0 && utf8_continues(text[at])) {
        at--;
    }
    return at;
}

/** The size of a text that is cut to at most size_max bytes, between two characters. */
static inline size_t utf8_cut(struct slice text, size_t size_max)
{
    return text.size <= size_max ? text.size : utf8_start(text.data, size_max);
}

/** @param size  of the character, from text_character; not 0  @return its code point */
static inline uint32_t utf8_get(const char *character, size_t size)
{
    uint32_t point = (uint8_t)character[0] & (size == 1 ? 0x7fu : 0x7fu >> size);
    for (size_t i = 1; i < size; i++) {
        point = point << 6 | ((uint8_t)character[i] & 0x3fu);
    }
    return point;
}

/** Write a code point. @param into  room for 4 bytes  @return how many were written */
static inline size_t utf8_put(uint32_t point, char *into)
{
    if (point < 0x80) {
        into[0] = (char)point;
        return 1;
    }
    size_t size = point < 0x800 ? 2 : point < 0x10000 ? 3 : 4;
    for (size_t i = size - 1; i > 0; i--) {
        into[i] = (char)(0x80 | (point & 0x3f));
        point >>= 6;
    }
    into[0] = (char)((0xf00u >> size & 0xf0u) | point);
    return size;
}
