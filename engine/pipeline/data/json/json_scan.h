/*
 * The steps from which the readers of JSON are built: where blanks, strings, digits, words and
 * nested values end. Each reader keeps its own loop, since each accepts other texts: json_check.h
 * all that is valid, the fast readers only the usual forms, and json_cut.h broken records too.
 *
 * The end of a value is the position after its last byte. Pure. @thread any
 */
#pragma once

#include <stdbool.h>

#include "pipeline/data/scan.h"

static inline bool json_is_blank(char c)
{
    return c == ' ' || c == '\n' || c == '\t' || c == '\r';
}

/** Whether a byte is a blank that does not end a line. */
static inline bool json_is_indent(char c)
{
    return c == ' ' || c == '\t' || c == '\r';
}

/** Whether a byte may follow a number or a word. */
static inline bool json_ends_scalar(char c)
{
    return c == ',' || c == '}' || c == ']' || json_is_blank(c);
}

/* --- for any text: nothing is read from `end` on --- */

static inline const char *json_skip_blanks(const char *at, const char *end)
{
    while (at < end && json_is_blank(*at)) {
        at++;
    }
    return at;
}

static inline const char *json_skip_indent(const char *at, const char *end)
{
    while (at < end && json_is_indent(*at)) {
        at++;
    }
    return at;
}

/** The end of true, false or null, or NULL. @param size  bytes that may be read */
static inline const char *json_end_of_word(const char *at, size_t size)
{
    if (size >= 4 && (memcmp(at, "true", 4) == 0 || memcmp(at, "null", 4) == 0)) {
        return at + 4;
    }
    return size >= 5 && memcmp(at, "false", 5) == 0 ? at + 5 : NULL;
}

/** The end of a string; NULL if it has none, or has an escape. @param at  after its first quote */
static inline const char *json_end_of_unescaped(const char *at, const char *end)
{
    at = scan_to_quote(at, end);
    return at < end && *at == '"' ? at + 1 : NULL;
}

/** The end of a string; `end` if it has none. @param at  after its first quote */
static inline const char *json_end_of_string(const char *at, const char *end)
{
    at = scan_to_quote(at, end);
    while (end - at > 2 && *at == '\\') {
        at = scan_to_quote(at + 2, end);
    }
    return at < end && *at == '"' ? at + 1 : end;
}

static inline const char *json_end_of_short_nested(const char *at, const char *end)
{
    size_t depth = 0;
    while (at < end) {
        char c = *at++;
        if (c == '"') {
            at = json_end_of_string(at, end);
        } else if (c == '{' || c == '[') {
            depth++;
        } else if ((c == '}' || c == ']') && --depth == 0) {
            return at;
        }
    }
    return end;
}

/* A bit for each of [ \ ] { | }. They are neighbours, and the halves differ only in bit 0x20. */
static inline uint32_t json_brackets(bytes16 bytes)
{
    bytes16 folded = bytes | 0x20;
    return scan_bits((folded >= '{') & (folded <= '}'));
}

/**
 * The end of the object or array at `at`; `end` if it has none. Nothing in it is checked.
 *
 * Looks only at brackets and backslashes: they are in a string if an odd number of quotes is before
 * them. The last step overlaps the one before it, so that nothing is read after the end.
 */
static inline const char *json_end_of_nested(const char *at, const char *end)
{
    if (end - at < (ptrdiff_t)sizeof(bytes16)) {
        return json_end_of_short_nested(at, end);
    }
    const char *last = end - sizeof(bytes16);
    size_t depth = 0;
    for (uint32_t in_string = 0; at < end;) {
        const char *from = at < last ? at : last;
        bytes16 bytes = scan_load(from);
        uint32_t quotes = (scan_bits(bytes == '"') >> (at - from)) ^ in_string;
        uint32_t signs = json_brackets(bytes) >> (at - from);
        const char *next = from + sizeof bytes;
        for (; signs != 0; signs &= signs - 1) {
            const char *sign = at + __builtin_ctz(signs);
            char folded = (char)(*sign | 0x20);
            bool is_quoted = __builtin_parity((uint16_t)(quotes & (signs ^ (signs - 1))));
            if (is_quoted && *sign == '\\') {
                next = json_end_of_string(sign, end);
                quotes = 0;
                break;
            }
            depth += !is_quoted && folded == '{';
            if (!is_quoted && folded == '}' && --depth == 0) {
                return sign + 1;
            }
        }
        in_string = (uint32_t)__builtin_parity((uint16_t)quotes);
        at = next;
    }
    return end;
}

/* --- for a padded text: 16 bytes can be read from any place in it --- */

/** The first quote, backslash or control character. A zero must follow the text. */
static inline const char *json_string_stop(const char *at)
{
    for (;; at += sizeof(bytes16)) {
        bytes16 bytes = scan_load(at);
        uint32_t found = scan_bits(((bytes & ~0x1f) == 0) | (bytes == '"') | (bytes == '\\'));
        if (__builtin_expect(found != 0, 1)) {
            return at + (uint32_t)__builtin_ctz(found);
        }
    }
}

/** How many digits follow each other, up to 16. */
static inline uint32_t json_count_digits(const char *at)
{
    bytes16 bytes = scan_load(at);
    return (uint32_t)__builtin_ctz(scan_bits((bytes < '0') | (bytes > '9')) | 1u << sizeof bytes);
}

/** Pass the comma or colon at `at`, and one blank after it. */
static inline const char *json_pass_sign(const char *at)
{
    return __builtin_expect_with_probability(at[1] == ' ', 0, 0.999) ? at + 2 : at + 1;
}
