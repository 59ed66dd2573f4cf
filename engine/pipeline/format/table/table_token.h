/*
 * Finds the end of a JSON value. The usual values are also checked on the way, and the digits of
 * numbers are read, because a second look at the bytes would cost as much as the first.
 *
 * LIMIT_TEXT_PADDING zeros must follow the row. Pure. @thread any
 */
#pragma once

#include "base/bytes.h"
#include "base/limits.h"
#include "pipeline/data/json/json_scan.h"

/** What a value is, as far as the type of its column depends on it. */
enum table_kind {
    KIND_STRING = 1,
    KIND_BOOLEAN = 2,
    KIND_NESTED = 4,
    KIND_INTEGER = 8,    /**< from 0 to 2^63 - 1 */
    KIND_NEGATIVE = 16,  /**< an integer from -2^63 on */
    KIND_UNSIGNED = 32,  /**< from 2^63 to 2^64 - 1 */
    KIND_HUGE = 64,      /**< an integer beyond these ranges */
    KIND_FRACTION = 128, /**< it has a point or an exponent */
    KIND_NUMBERS = KIND_INTEGER | KIND_NEGATIVE | KIND_UNSIGNED | KIND_HUGE | KIND_FRACTION,
    KIND_NULL = 256,
    KIND_UNUSUAL = 512 /**< of a token: it is not checked; or a string with an escape */
};

struct table_token {
    struct slice text; /**< empty: there is no value */
    uint64_t digits;   /**< of a number, without its sign and its point; 0 for all else */
    uint32_t places;   /**< how many digits follow the point */
    uint32_t kind;     /**< one of table_kind */
};

/** @param at  a bracket or a brace  @return after the value, or NULL if it is wrong or unusual */
const char *table_token_skip_nested(const char *at);

/** @return after any value; `at` if there is no value, or a string does not end */
const char *table_token_skip_unusual(const char *at, const char *end);

/**
 * Append digits to a number, up to eight at a time: the processor cannot guess how many there are.
 *  @return the position after the digits
 */
static inline __attribute__((always_inline)) const char *table_token_digits(const char *at,
                                                                            uint64_t *number)
{
    static const uint32_t powers[] = {1,      10,      100,      1000,     10000,
                                      100000, 1000000, 10000000, 100000000};
    for (;;) {
        uint64_t word = 0;
        memcpy(&word, at, sizeof word);
        word ^= 0x3030303030303030u;
        uint64_t others = (word | (word + 0x7676767676767676u)) & 0x8080808080808080u;
        uint32_t count = others == 0 ? 8 : (uint32_t)__builtin_ctzll(others) / 8;
        word = word << (32 - 4 * count) << (32 - 4 * count);
        word = word * (10 << 8 | 1) >> 8;
        word = (word & 0x00ff00ff00ff00ffu) * (100 << 16 | 1) >> 16;
        word = (word & 0x0000ffff0000ffffu) * (10000ull << 32 | 1) >> 32;
        *number = *number * powers[count] + word;
        if (others != 0) {
            return at + count;
        }
        at += 8;
    }
}

/** Reads a number of up to 19 digits, without an exponent. @return its end, or NULL */
static inline __attribute__((always_inline)) const char *table_token_number(const char *at,
                                                                            struct table_token *t)
{
    t->kind = KIND_INTEGER;
    if (*at == '-') {
        t->kind = KIND_NEGATIVE;
        at++;
    }
    const char *after = table_token_digits(at, &t->digits);
    size_t count = (size_t)(after - at);
    if (count - 1 > 18 * (size_t)(*at != '0')) { /* no digit, too many, or a leading zero */
        return NULL;
    }
    if (*after == '.') {
        at = after + 1;
        after = table_token_digits(at, &t->digits);
        t->places = (uint32_t)(after - at);
        t->kind = KIND_FRACTION;
        if (t->places == 0 || count + t->places > 19) {
            return NULL;
        }
    }
    return t->digits <= INT64_MAX && (*after | 0x20) != 'e' ? after : NULL;
}

/** The caller checks what follows the value. @param at  not a blank */
static inline __attribute__((always_inline)) struct table_token table_token_read(const char *at,
                                                                                 const char *end)
{
    struct table_token t = {.kind = KIND_STRING};
    const char *after = NULL;
    if (*at == '"') {
        after = json_string_stop(at + 1);
        after = *after == '"' ? after + 1 : NULL;
    } else if (*at <= '9') {
        after = table_token_number(at, &t);
    } else if (*at == '{' || *at == '[') {
        t.kind = KIND_NESTED;
        after = table_token_skip_nested(at);
    } else {
        t.kind = *at == 'n' ? KIND_NULL : KIND_BOOLEAN;
        after = json_end_of_word(at, LIMIT_TEXT_PADDING);
    }
    if (__builtin_expect(after == NULL, 0)) {
        t = (struct table_token){.kind = KIND_UNUSUAL};
        after = table_token_skip_unusual(at, end);
    }
    t.text = (struct slice){at, (size_t)(after - at)};
    return t;
}
