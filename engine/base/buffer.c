#include "base/buffer.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "base/error.h"
#include "base/ffi.h"
#include "base/memory.h"

#define BUFFER_BYTES_MIN ((size_t)256)

void buffer_init(struct buffer *b, size_t max)
{
    *b = (struct buffer){.max = max};
}

void buffer_deinit(struct buffer *b)
{
    memory_free(b->data);
    *b = (struct buffer){0};
}

void buffer_drop(struct buffer *b, size_t size)
{
    check(size <= b->size);
    b->size -= size;
    if (size > 0 && b->size > 0) {
        memmove(b->data, b->data + size, b->size);
    }
}

void buffer_trim(struct buffer *b, size_t kept_max)
{
    if (b->capacity > kept_max) {
        memory_free(b->data);
        *b = (struct buffer){.max = b->max};
    }
    buffer_clear(b);
}

static void grow(struct buffer *b, size_t needed)
{
    size_t capacity = b->capacity > BUFFER_BYTES_MIN ? b->capacity : BUFFER_BYTES_MIN;
    while (capacity < needed) {
        capacity += capacity / 2;
    }
    b->capacity = capacity < b->max ? capacity : b->max;
    b->data = memory_grow(b->data, b->capacity + 1); /* buffer_printf ends its text with a NUL */
}

int buffer_grow(struct buffer *b, size_t more)
{
    check(b->size <= b->max);
    if (more > b->max - b->size) {
        b->failed = true;
        return MILL_ELIMIT;
    }
    grow(b, b->size + more);
    return 0;
}

int buffer_append_text(struct buffer *b, const char *text)
{
    return buffer_append(b, text, strlen(text));
}

int buffer_printf(struct buffer *b, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    va_list again;
    va_copy(again, args);
    int needed = vsnprintf(NULL, 0, format, args);
    va_end(args);
    int rc = needed < 0 ? MILL_EINVAL : buffer_reserve(b, (size_t)needed);
    if (rc == 0 && needed > 0) {
        vsnprintf(b->data + b->size, (size_t)needed + 1, format, again);
        b->size += (size_t)needed;
    }
    va_end(again);
    return rc;
}

struct buffer *mill_buffer_create(size_t max)
{
    struct buffer *b = memory_alloc(sizeof *b);
    buffer_init(b, max);
    return b;
}

void mill_buffer_destroy(struct buffer *b)
{
    buffer_deinit(b);
    memory_free(b);
}

void mill_buffer_clear(struct buffer *b)
{
    buffer_clear(b);
}

const char *mill_buffer_text(const struct buffer *b, size_t *size)
{
    *size = b->size;
    return b->size == 0 ? "" : b->data;
}

const char *mill_buffer_data(const struct buffer *b)
{
    return b->data;
}

uint32_t mill_buffer_size(const struct buffer *b)
{
    return (uint32_t)b->size;
}

bool mill_buffer_failed(const struct buffer *b)
{
    return b->failed;
}

void buffer_append_count(struct buffer *b, uint64_t count)
{
    uint64_t unit = 1;
    while (count / unit >= 1000) {
        unit *= 1000;
    }
    (void)!buffer_printf(b, "%" PRIu64, count / unit);
    while ((unit /= 1000) > 0) {
        (void)!buffer_printf(b, ",%03" PRIu64, count / unit % 1000);
    }
}
