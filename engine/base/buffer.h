/*
 * A growable run of bytes with a maximum. Appending beyond it fails and changes nothing;
 * whoever makes a buffer says how large it may become.
 *
 * A failure sticks: writers of many small values (msgpack, JSON) append without looking and check
 * `failed` once at the end.
 *
 * Owner: whoever called buffer_init. Reused by buffer_clear, so a steady load allocates nothing.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

struct buffer {
    char *data;      /**< NULL until the first byte */
    size_t size;     /**< bytes in use */
    size_t capacity; /**< bytes allocated */
    size_t max;      /**< never more than this */
    bool failed;     /**< an append met the maximum; until buffer_clear */
};

void buffer_init(struct buffer *b, size_t max);
void buffer_deinit(struct buffer *b);
/** A local buffer that is freed at the end of its block: OWNED_BUFFER text = {.max = 64}; */
#define OWNED_BUFFER __attribute__((cleanup(buffer_deinit))) struct buffer
/** Forget the bytes, keep the memory. */
static inline void buffer_clear(struct buffer *b)
{
    b->size = 0;
    b->failed = false;
}

/** Forget the first bytes. */
void buffer_drop(struct buffer *b, size_t size);
/** Forget the bytes, and give the memory back if it is more than kept_max bytes. */
void buffer_trim(struct buffer *b, size_t kept_max);

/** The slow path of buffer_reserve: there is too little room. */
int buffer_grow(struct buffer *b, size_t more) __attribute__((warn_unused_result));

/** Make room for `more` bytes after the end. @return 0, or MILL_ELIMIT (nothing changed). */
__attribute__((warn_unused_result)) static inline int buffer_reserve(struct buffer *b, size_t more)
{
    size_t room = b->capacity < b->max ? b->capacity : b->max;
    return b->size <= room && more <= room - b->size ? 0 : buffer_grow(b, more);
}

/** @return 0, or MILL_ELIMIT (nothing changed). */
__attribute__((warn_unused_result)) static inline int buffer_append(struct buffer *b,
                                                                    const void *bytes, size_t size)
{
    int rc = buffer_reserve(b, size);
    if (rc == 0 && size > 0) {
        memcpy(b->data + b->size, bytes, size);
        b->size += size;
    }
    return rc;
}

__attribute__((warn_unused_result)) static inline int buffer_append_byte(struct buffer *b,
                                                                         uint8_t byte)
{
    return buffer_append(b, &byte, 1);
}

int buffer_append_text(struct buffer *b, const char *text) __attribute__((warn_unused_result));
/** Append formatted text. @return 0, or MILL_ELIMIT. */
int buffer_printf(struct buffer *b, const char *format, ...)
    __attribute__((format(printf, 2, 3), warn_unused_result));

/** Append a count for people: "1,204". A full buffer is marked as failed. */
void buffer_append_count(struct buffer *b, uint64_t count);
