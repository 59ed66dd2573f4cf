#include "base/text.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "base/check.h"
#include "base/memory.h"
#include "base/unicode.h"

char *text_format(const char *format, ...)
{
    va_list args;
    va_start(args, format);
    va_list again;
    va_copy(again, args);
    int length = vsnprintf(NULL, 0, format, args);
    va_end(args);
    check(length >= 0);
    char *text = memory_alloc((size_t)length + 1);
    vsnprintf(text, (size_t)length + 1, format, again);
    va_end(again);
    return text;
}

char *text_path(const char *folder, const char *name)
{
    size_t length = strlen(folder);
    bool slash = length > 0 && folder[length - 1] == '/';
    return text_format("%s%s%s", folder, slash ? "" : "/", name);
}

char *text_folder_of(const char *path)
{
    size_t size = strlen(path);
    while (size > 1 && path[size - 1] == '/') {
        size--;
    }
    while (size > 0 && path[size - 1] != '/') {
        size--;
    }
    while (size > 1 && path[size - 1] == '/') {
        size--;
    }
    return size == 0 ? memory_text(".") : memory_copy(path, size);
}

/* Returns the next name of a path; an empty slice at the path's end. */
static struct slice next_name(const char **path)
{
    const char *from = *path;
    size_t size = 0;
    do {
        from += size;
        from += strspn(from, "/");
        size = strcspn(from, "/");
    } while (size == 1 && *from == '.');
    *path = from + size;
    return (struct slice){from, size};
}

bool text_same_path(const char *a, const char *b)
{
    if ((*a == '/') != (*b == '/')) {
        return false;
    }
    struct slice in_a;
    struct slice in_b;
    do {
        in_a = next_name(&a);
        in_b = next_name(&b);
    } while (in_a.size > 0 && slice_equal(in_a, in_b));
    return in_a.size == 0 && in_b.size == 0;
}

bool text_starts_with(const char *text, const char *start)
{
    return strncmp(text, start, strlen(start)) == 0;
}

bool text_ends_with(const char *text, const char *end)
{
    size_t length = strlen(text);
    size_t tail = strlen(end);
    return length >= tail && memcmp(text + length - tail, end, tail) == 0;
}

/* Bytes that follow a lead byte, and the range of the first of them (RFC 3629, section 4). */
static int sequence_tail(uint8_t lead, uint8_t *low, uint8_t *high)
{
    *low = 0x80;
    *high = 0xBF;
    if (lead >= 0xC2 && lead <= 0xDF) {
        return 1;
    }
    if (lead >= 0xE0 && lead <= 0xEF) {
        *low = lead == 0xE0 ? 0xA0 : 0x80;
        *high = lead == 0xED ? 0x9F : 0xBF;
        return 2;
    }
    if (lead >= 0xF0 && lead <= 0xF4) {
        *low = lead == 0xF0 ? 0x90 : 0x80;
        *high = lead == 0xF4 ? 0x8F : 0xBF;
        return 3;
    }
    return -1;
}

size_t text_character(const char *bytes, size_t size)
{
    const uint8_t *b = (const uint8_t *)bytes;
    uint8_t low = 0;
    uint8_t high = 0;
    if (size == 0 || b[0] < 0x80) {
        return size > 0;
    }
    int tail = sequence_tail(b[0], &low, &high);
    if (tail < 0 || (size_t)tail >= size || b[1] < low || b[1] > high) {
        return 0;
    }
    for (int k = 2; k <= tail; k++) {
        if (!utf8_continues(bytes[k])) {
            return 0;
        }
    }
    return (size_t)tail + 1;
}

bool text_is_utf8(const char *bytes, size_t size)
{
    size_t i = 0;
    while (i < size) {
        size_t taken = bytes[i] == '\0' ? 0 : text_character(bytes + i, size - i);
        if (taken == 0) {
            return false;
        }
        i += taken;
    }
    return true;
}

char *text_shell_word(const char *text)
{
    static const char plain[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
                                "0123456789_./:=@%+,-#";
    static const char quote[] = {'\'', '\\', '\'', '\''};
    size_t size = strlen(text);
    /* "#" begins a comment only where a word begins. */
    if (size > 0 && text[0] != '#' && strspn(text, plain) == size) {
        return memory_text(text);
    }
    char *word = memory_alloc(4 * size + 3); /* each quote becomes four characters */
    char *to = word;
    *to++ = '\'';
    for (const char *p = text; *p != '\0'; p++) {
        if (*p == '\'') {
            memcpy(to, quote, sizeof quote);
            to += sizeof quote;
        } else {
            *to++ = *p;
        }
    }
    memcpy(to, "'", 2);
    return word;
}

void texts_add(struct texts *list, char *text)
{
    list->items = memory_grow(list->items, (list->count + 1) * sizeof *list->items);
    list->items[list->count++] = text;
}

static int compare_texts(const void *a, const void *b)
{
    return strcmp(*(char *const *)a, *(char *const *)b);
}

void texts_sort(struct texts *list)
{
    if (list->count > 1) {
        qsort(list->items, list->count, sizeof *list->items, compare_texts);
    }
}

void texts_clear(struct texts *list)
{
    for (uint32_t i = 0; i < list->count; i++) {
        memory_free(list->items[i]);
    }
    memory_free(list->items);
    *list = (struct texts){0};
}
