/*
 * NaN and infinities, which JSON does not have. Python writes NaN, Infinity and -Infinity anyway,
 * and the printf of a device nan and inf. Input is read as if it had null in their place.
 *
 * Pure. @thread any
 */
#pragma once

#include "base/bytes.h"
#include "base/memory.h"

/** Whether a bare word is nan, inf or infinity, in any letter case, perhaps after a sign. */
bool json_is_non_finite(struct slice word);

/** The same without nan, which tables write for a missing value. */
bool json_is_infinity(struct slice word);
#define JSON_INFINITY_IS_NIL "an infinity is read as nil; a field without a type keeps its text"

/**
 * Whether a bare word may be one: a quick test that refuses no valid JSON.
 * @param word  two bytes must be readable
 */
static inline bool json_may_be_non_finite(const char *word)
{
    char first = (char)(word[0] | 0x20);
    return word[0] == '-' ? word[1] > '9'
                          : first == 'i' || (first == 'n' && (word[1] | 0x20) == 'a');
}

/**
 * Put null in place of each such word outside strings. The text need not be valid.
 * @param padding  bytes of 0 after a copy
 * @return the text itself if it has no such word; else a copy in the arena
 */
struct slice json_finite(struct slice text, size_t padding, struct arena *arena);
