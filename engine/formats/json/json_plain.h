/*
 * Where a *plain* value of JSON ends: a scalar of ASCII without a backslash, or an object or an
 * array of plain values, with no blanks but one after a comma or a colon. LIMIT_TEXT_PADDING bytes
 * after `end` must be readable.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/limits.h"
#include "pipeline/data/json/json_finite.h"
#include "pipeline/data/json/json_scan.h"

#define PLAIN_STRING_STEP (4 * sizeof(bytes16))

_Static_assert(PLAIN_STRING_STEP <= LIMIT_TEXT_PADDING, "read after a line");

/* Returns a bit for each byte that ends a string, or makes it not plain. */
static inline uint64_t plain_string_ends(const char *at)
{
    bytes16 bytes = scan_load(at);
    return scan_bits((bytes < ' ') | (bytes == '"') | (bytes == '\\'));
}

/*
 * Long strings are searched in large steps: the processor cannot guess how many steps a string will
 * take.
 * @param at  after the opening quote; at most `end`.
 * @return after the closing quote, or NULL
 */
static inline const char *plain_end_of_string(const char *at, const char *end)
{
    uint64_t found = plain_string_ends(at);
    for (size_t step = sizeof(bytes16); found == 0; step = PLAIN_STRING_STEP) {
        at += step;
        if (at >= end) {
            return NULL;
        }
        found = plain_string_ends(at) | plain_string_ends(at + 16) << 16 |
                plain_string_ends(at + 32) << 32 | plain_string_ends(at + 48) << 48;
    }
    at += __builtin_ctzll(found);
    return at < end && *at == '"' ? at + 1 : NULL;
}

/*
 * As the walk sees it, a scalar goes on to the next blank, quote, or sign of the structure. [ and {
 * differ only in the bit 0x20, as do ] and }.
 */
static inline const char *plain_end_of_scalar(const char *at, const char *end)
{
    for (; at < end; at += sizeof(bytes16)) {
        bytes16 bytes = scan_load(at);
        bytes16 folded = bytes | 0x20;
        uint32_t found = scan_bits((bytes <= ' ') | (bytes == '"') | (bytes == ',') |
                                   (bytes == ':') | (folded == '{') | (folded == '}'));
        if (found != 0) {
            at += __builtin_ctz(found);
            return at <= end ? at : NULL;
        }
    }
    return NULL;
}

static inline bool plain_begins_scalar(char c)
{
    return (c >= '0' && c <= '9') || c == '-' || ((c | 0x20) >= 'a' && (c | 0x20) <= 'z');
}

/* Most scalars are short numbers of digits only. @return the end; NULL for any other scalar */
static inline const char *plain_end_of_digits(const char *at, const char *end)
{
    uint32_t count = json_count_digits(at);
    const char *after = at + count;
    bool is_number = count > 0 && count < sizeof(bytes16) && (*at != '0' || count == 1);
    return is_number && after < end && (*after == ',' || *after == '}') ? after : NULL;
}

/** @param at  its opening bracket, before `end`. @return after it, or NULL if it is not plain */
const char *plain_end_of_container(const char *at, const char *end);

/* @param is_sure  cleared if the value may be spelled wrong
 * @return after the value, or NULL if it is not plain */
static inline const char *plain_end_of_value(const char *at, const char *end, bool *is_sure)
{
    if (at >= end) {
        return NULL;
    }
    if (*at == '"') {
        return plain_end_of_string(at + 1, end);
    }
    const char *after = plain_end_of_digits(at, end);
    if (after != NULL) {
        return after;
    }
    *is_sure = false;
    if ((*at | 0x20) == '{') {
        return plain_end_of_container(at, end);
    }
    return plain_begins_scalar(*at) && !json_may_be_non_finite(at) ? plain_end_of_scalar(at, end)
                                                                   : NULL;
}
