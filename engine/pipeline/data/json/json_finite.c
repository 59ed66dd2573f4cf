#include "pipeline/data/json/json_finite.h"

#include <string.h>
#include <strings.h>

#include "base/check.h"
#include "base/ffi.h"
#include "pipeline/data/json/json_read.h"

#define NULL_TEXT  "null"
#define NULL_BYTES (sizeof NULL_TEXT - 1)

bool json_is_non_finite(struct slice word)
{
    size_t sign = word.size > 0 && (word.data[0] == '-' || word.data[0] == '+');
    const char *at = word.data + sign;
    size_t size = word.size - sign;
    return (size == 3 && (strncasecmp(at, "nan", 3) == 0 || strncasecmp(at, "inf", 3) == 0)) ||
           (size == 8 && strncasecmp(at, "infinity", 8) == 0);
}

bool json_is_infinity(struct slice word)
{
    return json_is_non_finite(word) && (word.data[word.size - 1] | 0x20) != 'n';
}

static bool is_between_words(char c)
{
    return c == ',' || c == ':' || c == '[' || c == ']' || c == '{' || c == '}' ||
           (uint8_t)c <= ' ';
}

/* @return the first such word; data NULL: there is none */
static struct slice find_word(const char *at, const char *end)
{
    while (at < end) {
        const char *start = at;
        if (*at == '"') {
            at = json_skip(at, end);
            continue;
        }
        while (at < end && !is_between_words(*at)) {
            at++;
        }
        struct slice word = {start, (size_t)(at - start)};
        if (json_is_non_finite(word)) {
            return word;
        }
        at += at == start;
    }
    return (struct slice){NULL, 0};
}

/* @param into  NULL: only measure  @return the size of the copy; 0: the text has no such word */
static size_t copy_with_nulls(struct slice text, char *into)
{
    const char *at = text.data;
    const char *end = at + text.size;
    size_t size = 0;
    for (struct slice word; (word = find_word(at, end)).data != NULL; at = word.data + word.size) {
        size_t before = (size_t)(word.data - at);
        if (into != NULL) {
            memcpy(into + size, at, before);
            memcpy(into + size + before, NULL_TEXT, NULL_BYTES);
        }
        size += before + NULL_BYTES;
    }
    if (into != NULL) {
        memcpy(into + size, at, (size_t)(end - at));
    }
    return size == 0 ? 0 : size + (size_t)(end - at);
}

struct slice json_finite(struct slice text, size_t padding, struct arena *arena)
{
    size_t size = text.size == 0 ? 0 : copy_with_nulls(text, NULL);
    if (size == 0) {
        return text;
    }
    char *copy = arena_alloc(arena, size + padding);
    size_t copied = copy_with_nulls(text, copy);
    check(copied == size);
    memset(copy + size, 0, padding);
    return (struct slice){copy, size};
}

bool mill_json_add_finite(struct buffer *b, const char *text, size_t size)
{
    struct slice given = {text, size};
    size_t needed = size == 0 ? 0 : copy_with_nulls(given, NULL);
    if (needed == 0 || buffer_reserve(b, needed) != 0) {
        return false;
    }
    b->size += copy_with_nulls(given, b->data + b->size);
    return true;
}
