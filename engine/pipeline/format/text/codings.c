/*
 * Base64, hex and the escapes of URLs, for scripts. The contracts are in base/text_ffi.h.
 * Pure. @thread any
 */
#include "base/bytes.h"
#include "base/ffi.h"
#include "base/hex.h"
#include "base/text_ffi.h"

/* Empty the buffer. @return room for so many bytes; NULL if they are too many */
static char *make_room(struct buffer *into, size_t size)
{
    buffer_clear(into);
    return buffer_reserve(into, size + 1) == 0 ? into->data : NULL;
}

/* --- base64 --- */

#define LETTERS_AND_DIGITS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789"

void mill_base64_encode(const char *s, size_t size, bool is_for_urls, struct buffer *into)
{
    const char *alphabet = is_for_urls ? LETTERS_AND_DIGITS "-_" : LETTERS_AND_DIGITS "+/";
    const uint8_t *in = (const uint8_t *)s;
    char *out = make_room(into, (size + 2) / 3 * 4);
    for (size_t i = 0; out != NULL && i < size; i += 3) {
        size_t left = size - i < 3 ? size - i : 3;
        uint32_t bits = (uint32_t)in[i] << 16 | (left > 1 ? (uint32_t)in[i + 1] << 8 : 0) |
                        (left > 2 ? in[i + 2] : 0);
        for (size_t k = 0; k <= left; k++) {
            out[into->size++] = alphabet[bits >> (18 - 6 * k) & 63];
        }
    }
    while (out != NULL && !is_for_urls && into->size % 4 != 0) {
        out[into->size++] = '=';
    }
}

static int base64_value(char c)
{
    return c >= 'A' && c <= 'Z'   ? c - 'A'
           : c >= 'a' && c <= 'z' ? c - 'a' + 26
           : c >= '0' && c <= '9' ? c - '0' + 52
           : c == '+' || c == '-' ? 62
           : c == '/' || c == '_' ? 63
                                  : -1;
}

bool mill_base64_decode(const char *s, size_t size, struct buffer *into)
{
    char *out = make_room(into, size);
    size_t count = 0;
    size_t padding = 0;
    uint32_t bits = 0;
    for (size_t i = 0; out != NULL && i < size; i++) {
        int value = base64_value(s[i]);
        if (value >= 0 && padding == 0) {
            bits = bits << 6 | (uint32_t)value;
            if (count % 4 > 0) {
                out[into->size++] = (char)(bits >> (6 - count % 4 * 2));
            }
            count++;
        } else if (s[i] == '=') {
            padding++;
        } else if (s[i] != '\n' && s[i] != '\r') {
            return false;
        }
    }
    return count % 4 != 1 && (padding == 0 || padding == (4 - count % 4) % 4);
}

/* --- hex --- */

void mill_hex_encode(const char *s, size_t size, struct buffer *into)
{
    char *out = make_room(into, 2 * size);
    if (out != NULL) {
        into->size = (size_t)(hex_put(out, s, size) - out);
    }
}

bool mill_hex_decode(const char *s, size_t size, struct buffer *into)
{
    char *out = make_room(into, size / 2);
    for (size_t i = 0; out != NULL && i + 1 < size; i += 2) {
        int byte = hex_byte(s + i);
        if (byte < 0) {
            return false;
        }
        out[into->size++] = (char)byte;
    }
    return size % 2 == 0;
}

/* --- URLs --- */

void mill_url_encode(const char *s, size_t size, struct buffer *into)
{
    buffer_clear(into);
    for (size_t i = 0; i < size && !into->failed; i++) {
        uint8_t byte = (uint8_t)s[i];
        int value = base64_value(s[i]);
        bool stays = (value >= 0 && byte != '+' && byte != '/') || byte == '.' || byte == '~';
        char escape[] = {'%', "0123456789ABCDEF"[byte >> 4], "0123456789ABCDEF"[byte & 15]};
        (void)!buffer_append(into, stays ? s + i : escape, stays ? 1 : sizeof escape);
    }
}

void mill_url_decode(const char *s, size_t size, bool is_query, struct buffer *into)
{
    char *out = make_room(into, size);
    for (size_t i = 0; out != NULL && i < size; i++) {
        int byte = s[i] == '%' && i + 2 < size ? hex_byte(s + i + 1) : -1;
        out[into->size++] = (char)(byte >= 0 ? byte : is_query && s[i] == '+' ? ' ' : s[i]);
        i += byte >= 0 ? 2 : 0;
    }
}

/* @return the offset of the first such byte in [from, to), or `to` */
static uint32_t find(const char *s, uint32_t from, uint32_t to, char c)
{
    const char *found = memchr(s + from, c, to - from);
    return found == NULL ? to : (uint32_t)(found - s);
}

static struct mill_range find_query(const char *s, size_t size)
{
    uint32_t end = find(s, 0, (uint32_t)size, '#');
    uint32_t mark = find(s, 0, end, '?');
    uint32_t equals = find(s, 0, end, '=');
    bool has_path = find(s, 0, equals, '/') < equals;
    /* In "next=/a?b", the ? is part of a value. */
    uint32_t from = !has_path && equals <= mark ? 0 : mark < end ? mark + 1 : end;
    return (struct mill_range){from, end};
}

bool mill_url_next(const char *s, struct mill_range *ranges)
{
    struct mill_range *query = &ranges[0];
    while (query->from < query->to && s[query->from] == '&') {
        query->from++;
    }
    uint32_t end = find(s, query->from, query->to, '&');
    uint32_t equals = find(s, query->from, end, '=');
    ranges[1] = (struct mill_range){query->from, equals};
    ranges[2] = (struct mill_range){equals < end ? equals + 1 : end, end};
    query->from = end;
    return ranges[1].from < end;
}

uint32_t mill_url_query(const char *s, size_t size, struct mill_range *query)
{
    struct mill_range ranges[3] = {find_query(s, size)};
    uint32_t count = 0;
    *query = ranges[0];
    while (mill_url_next(s, ranges)) {
        count++;
    }
    return count;
}

bool mill_url_parameter(const char *s, size_t size, const char *name, size_t name_size,
                        struct buffer *into)
{
    struct mill_range ranges[3] = {find_query(s, size)};
    while (mill_url_next(s, ranges)) {
        mill_url_decode(s + ranges[1].from, ranges[1].to - ranges[1].from, true, into);
        if (!into->failed && into->size == name_size && memcmp(into->data, name, name_size) == 0) {
            mill_url_decode(s + ranges[2].from, ranges[2].to - ranges[2].from, true, into);
            return true;
        }
    }
    return false;
}
