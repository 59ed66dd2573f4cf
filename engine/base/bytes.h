/*
 * Slices of bytes; and reading and writing the fields of stored records: fixed-width big-endian
 * integers (so that keys sort by value) and length-prefixed byte strings.
 *
 * A reader never goes past its end: a read that would do so sets `failed` and returns zero or an
 * empty string, as does every later read. Check `failed` once, when all fields are read.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <strings.h>

#include "base/buffer.h"
#include "base/memory.h"

struct slice {
    const char *data; /**< borrowed */
    size_t size;
};

static inline struct slice buffer_slice(const struct buffer *b)
{
    struct slice s = {b->data, b->size};
    return s;
}

/** The bytes of a C string, without its NUL. */
static inline struct slice slice_of(const char *text)
{
    struct slice s = {text, strlen(text)};
    return s;
}

/** The slice without its first bytes. @param size  at most s.size */
static inline struct slice slice_after(struct slice s, size_t size)
{
    struct slice rest = {s.data + size, s.size - size};
    return rest;
}

static inline struct slice arena_slice(struct arena *a, struct slice s)
{
    s.data = arena_copy(a, s.data, s.size);
    return s;
}

static inline bool slice_is(struct slice s, const char *text)
{
    return s.size == strlen(text) && memcmp(s.data, text, s.size) == 0;
}

static inline bool slice_equal(struct slice a, struct slice b)
{
    enum { HALF = sizeof(uint32_t), WORD = sizeof(uint64_t) };
    size_t size = a.size;
    if (size != b.size || size < HALF) {
        return size == b.size && (size == 0 || memcmp(a.data, b.data, size) == 0);
    }
    /* Most keys are short, or differ at their end. Neither takes a call. */
    return memcmp(a.data + size - HALF, b.data + size - HALF, HALF) == 0 &&
           (size <= WORD ? memcmp(a.data, b.data, HALF) : memcmp(a.data, b.data, size)) == 0;
}

/** Like slice_is, but the case of the letters A to Z does not count. */
static inline bool slice_is_any_case(struct slice s, const char *text)
{
    return s.size == strlen(text) && strncasecmp(s.data, text, s.size) == 0;
}

static inline bool slice_starts_with(struct slice s, const char *start)
{
    return s.size >= strlen(start) && memcmp(s.data, start, strlen(start)) == 0;
}

/** How often a byte occurs. */
static inline size_t slice_count(struct slice s, char byte)
{
    size_t count = 0;
    for (size_t i = 0; i < s.size; i++) {
        count += s.data[i] == byte;
    }
    return count;
}

struct reader {
    const uint8_t *at;
    const uint8_t *end;
    bool failed;
};

static inline uint16_t bytes_get_u16(const void *p)
{
    const uint8_t *b = (const uint8_t *)p;
    return (uint16_t)((unsigned)b[0] << 8 | b[1]);
}

static inline uint32_t bytes_get_u32(const void *p)
{
    uint32_t v = 0;
    __builtin_memcpy(&v, p, sizeof v);
    return __builtin_bswap32(v);
}

static inline uint64_t bytes_get_u64(const void *p)
{
    uint64_t v = 0;
    __builtin_memcpy(&v, p, sizeof v);
    return __builtin_bswap64(v);
}

/** The 64 bits of IEEE 754. */
static inline uint64_t double_bits(double v)
{
    uint64_t bits = 0;
    __builtin_memcpy(&bits, &v, sizeof bits);
    return bits;
}

static inline double double_of_bits(uint64_t bits)
{
    double v = 0;
    __builtin_memcpy(&v, &bits, sizeof v);
    return v;
}

static inline double bytes_get_double(const void *p)
{
    return double_of_bits(bytes_get_u64(p));
}

/** Like memcmp. Keys are short, and comparing their words here takes less time than a call. */
static inline int bytes_compare(const void *left, const void *right, size_t size)
{
    enum { WORD = sizeof(uint64_t), HALF = WORD / 2, WORDS_MAX = 8 };
    const char *a = (const char *)left;
    const char *b = (const char *)right;
    if (size >= HALF && size < WORD) {
        uint64_t first = (uint64_t)bytes_get_u32(a) << 32 | bytes_get_u32(a + size - HALF);
        uint64_t second = (uint64_t)bytes_get_u32(b) << 32 | bytes_get_u32(b + size - HALF);
        return (first > second) - (first < second);
    }
    if (size < WORD || size > (size_t)WORD * WORDS_MAX) {
        return size == 0 ? 0 : memcmp(a, b, size);
    }
    size_t at = 0;
    while (at + WORD < size && memcmp(a + at, b + at, WORD) == 0) {
        at += WORD;
    }
    at = at + WORD < size ? at : size - WORD;
    uint64_t first = bytes_get_u64(a + at);
    uint64_t second = bytes_get_u64(b + at);
    return (first > second) - (first < second);
}

/** The order of two slices, as from memcmp. A slice comes before the longer ones that it begins. */
static inline int slice_compare(struct slice a, struct slice b)
{
    int order = bytes_compare(a.data, b.data, a.size < b.size ? a.size : b.size);
    return order != 0 ? order : (a.size > b.size) - (a.size < b.size);
}

/** Returns eight bytes as a number that sorts like them. Zeros follow the end of the slice. */
static inline uint64_t slice_word_at(struct slice s, size_t at)
{
    if (at >= s.size) {
        return 0;
    }
    const uint8_t *b = (const uint8_t *)s.data + at;
    size_t left = s.size - at;
    if (left >= sizeof(uint64_t)) {
        return bytes_get_u64(b);
    }
    size_t last = 64 - 8 * left; /* the lowest bit of the last byte */
    if (left >= sizeof(uint32_t)) {
        return (uint64_t)bytes_get_u32(b) << 32 |
               (uint64_t)bytes_get_u32(b + left - sizeof(uint32_t)) << last;
    }
    return (uint64_t)b[0] << 56 | (uint64_t)b[left / 2] << (56 - 8 * (left / 2)) |
           (uint64_t)b[left - 1] << last;
}

static inline void bytes_put_u16(void *p, uint16_t v)
{
    uint16_t big = __builtin_bswap16(v);
    __builtin_memcpy(p, &big, sizeof big);
}

static inline void bytes_put_u32(void *p, uint32_t v)
{
    uint32_t big = __builtin_bswap32(v);
    __builtin_memcpy(p, &big, sizeof big);
}

static inline void bytes_put_u64(void *p, uint64_t v)
{
    uint64_t big = __builtin_bswap64(v);
    __builtin_memcpy(p, &big, sizeof big);
}

/* Appending to a buffer. @return 0, or MILL_ELIMIT when the buffer's maximum is reached. */
int bytes_add_u8(struct buffer *b, uint8_t v) __attribute__((warn_unused_result));
int bytes_add_u16(struct buffer *b, uint16_t v) __attribute__((warn_unused_result));
int bytes_add_u32(struct buffer *b, uint32_t v) __attribute__((warn_unused_result));
int bytes_add_u64(struct buffer *b, uint64_t v) __attribute__((warn_unused_result));
/** u32 length, then the bytes. */
int bytes_add_string(struct buffer *b, const void *bytes, size_t size)
    __attribute__((warn_unused_result));

static inline void reader_init(struct reader *r, const void *bytes, size_t size)
{
    r->at = (const uint8_t *)bytes;
    r->end = r->at + size;
    r->failed = false;
}

static inline struct reader reader_of(struct slice bytes)
{
    struct reader r;
    reader_init(&r, bytes.data, bytes.size);
    return r;
}

static inline size_t reader_left(const struct reader *r)
{
    return (size_t)(r->end - r->at);
}

/** @return borrowed from what is read; empty after a failure. */
static inline struct slice reader_bytes(struct reader *r, size_t size)
{
    if (r->failed || size > reader_left(r)) {
        r->failed = true;
        struct slice none = {"", 0};
        return none;
    }
    struct slice s = {(const char *)r->at, size};
    r->at += size;
    return s;
}

static inline uint8_t reader_u8(struct reader *r)
{
    struct slice s = reader_bytes(r, 1);
    return r->failed ? 0 : (uint8_t)s.data[0];
}

static inline uint16_t reader_u16(struct reader *r)
{
    struct slice s = reader_bytes(r, sizeof(uint16_t));
    return r->failed ? 0 : bytes_get_u16(s.data);
}

static inline uint32_t reader_u32(struct reader *r)
{
    struct slice s = reader_bytes(r, sizeof(uint32_t));
    return r->failed ? 0 : bytes_get_u32(s.data);
}

static inline uint64_t reader_u64(struct reader *r)
{
    struct slice s = reader_bytes(r, sizeof(uint64_t));
    return r->failed ? 0 : bytes_get_u64(s.data);
}

/** u32 length, then the bytes, as reader_bytes gives them. */
static inline struct slice reader_string(struct reader *r)
{
    uint32_t size = reader_u32(r);
    return reader_bytes(r, size);
}
