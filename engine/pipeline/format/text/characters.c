/*
 * The loops of the library `utf8` of scripts, and the width of a text. The contracts are in
 * base/text_ffi.h. Pure. @thread any
 */
#include "base/ffi.h"
#include "base/text_ffi.h"
#include "base/unicode.h"

#define POINT_MAX 0x10ffff

/* By the number of bytes after the first. */
static const uint32_t smallest[] = {0, 0x80, 0x800, 0x10000};

static bool continues(const char *s, size_t size, size_t at)
{
    return at < size && utf8_continues(s[at]);
}

int32_t mill_utf8_decode(const char *s, size_t size, uint32_t at, uint32_t *next)
{
    uint32_t point = (uint8_t)s[at];
    *next = at + 1;
    if (point < 0x80) {
        return (int32_t)point;
    }
    if (point < 0xc0 || point >= 0xf8) {
        return -1;
    }
    uint32_t more = point < 0xe0 ? 1 : point < 0xf0 ? 2 : 3;
    point &= 0x3fu >> more;
    for (uint32_t i = 1; i <= more; i++) {
        if (!continues(s, size, at + i)) {
            return -1;
        }
        point = point << 6 | ((uint8_t)s[at + i] & 0x3f);
    }
    *next += more;
    return point < smallest[more] || point > POINT_MAX ? -1 : (int32_t)point;
}

int32_t mill_utf8_count(const char *s, size_t size, uint32_t from, uint32_t to)
{
    int32_t count = 0;
    for (uint32_t next = 0; from < to; from = next, count++) {
        if (mill_utf8_decode(s, size, from, &next) < 0) {
            return -1 - (int32_t)from;
        }
    }
    return count;
}

static uint32_t find_beginning(const char *s, size_t size, uint32_t at)
{
    return at < size ? (uint32_t)utf8_start(s, at) : at;
}

int32_t mill_utf8_offset(const char *s, size_t size, double n, uint32_t at)
{
    if (n == 0) {
        return (int32_t)find_beginning(s, size, at);
    }
    int64_t left = n > INT32_MAX || n < -INT32_MAX ? INT32_MAX : (int64_t)(n < 0 ? -n : n - 1);
    for (; n < 0 && left > 0 && at > 0; left--) {
        at = find_beginning(s, size, at - 1);
    }
    for (; n > 0 && left > 0 && at < size; left--) {
        do {
            at++;
        } while (continues(s, size, at));
    }
    return left == 0 ? (int32_t)at : -1;
}

uint32_t mill_utf8_encode(uint32_t point, char *bytes)
{
    return (uint32_t)utf8_put(point, bytes);
}

/* The scripts of East Asia, their wide forms of other letters, and emojis. */
static bool is_wide(int32_t point)
{
    static const int32_t ranges[][2] = {
        {0x1100, 0x115f}, {0x2e80, 0xa4cf}, {0xac00, 0xd7a3}, {0xf900, 0xfaff},
        {0xfe30, 0xfe6f}, {0xff01, 0xff60}, {0xffe0, 0xffe6}, {0x1f000, 0x3ffff},
    };
    for (size_t i = 0; i < sizeof ranges / sizeof *ranges && point >= ranges[i][0]; i++) {
        if (point <= ranges[i][1]) {
            return true;
        }
    }
    return false;
}

uint32_t mill_utf8_width(const char *s, size_t size)
{
    uint32_t width = 0;
    for (uint32_t at = 0; at < size;) {
        width += is_wide(mill_utf8_decode(s, size, at, &at)) ? 2 : 1;
    }
    return width;
}
