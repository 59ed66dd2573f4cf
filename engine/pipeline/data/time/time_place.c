#include "pipeline/data/time/time_place.h"

#include <string.h>

#include "base/unicode.h"
#include "pipeline/data/time/date_fields.h"

#define TIME_BYTES_MAX 128

static bool is_word(char c)
{
    return date_is_letter(c) || date_is_digit(c) || c == '_' || c == '.';
}

/* @param at  the time, or the quote before it  @return where the time's key begins, or NULL */
static const char *find_key(const char *start, const char *at)
{
    if (at > start && at[-1] == '=') {
        for (at--; at > start && is_word(at[-1]); at--) {
        }
        return at;
    }
    while (at > start && at[-1] == ' ') {
        at--;
    }
    bool is_json = at - start > 2 && at[-1] == ':' && at[-2] == '"';
    return is_json ? memrchr(start, '"', (size_t)(at - 2 - start)) : NULL;
}

/* Skips up to *count occurrences of a byte outside quotes. @param count  out: how many it found */
static const char *pass(const char *at, const char *end, char byte, uint16_t *count)
{
    uint16_t passed = 0;
    for (bool is_quoted = false; at < end && passed < *count; at++) {
        is_quoted = is_quoted != (*at == '"');
        passed = (uint16_t)(passed + (*at == byte && !is_quoted));
    }
    *count = passed;
    return at;
}

bool time_place_of(struct slice text, struct slice time, struct time_place *place)
{
    size_t before = (size_t)(time.data - text.data);
    size_t reach = TIME_PLACE_REACH - TIME_BYTES_MAX;
    const char *start = time.data - (before < reach ? before : reach);
    const char *newline = memrchr(start, '\n', (size_t)(time.data - start));
    bool has_line = newline != NULL || start == text.data;
    start = newline != NULL ? newline + 1 : start;
    start += utf8_mark_size((struct slice){start, (size_t)(time.data - start)});
    const char *at = time.data - (time.data > start && time.data[-1] == '"');
    const char *key = find_key(start, at);
    bool is_last = before + time.size == text.size;
    *place = (struct time_place){.after = (char)(is_last ? '\n' : time.data[time.size])};
    if (key != NULL && (size_t)(time.data - key) <= sizeof place->key) {
        place->key_size = (uint8_t)(time.data - key);
        memcpy(place->key, key, place->key_size);
        return true;
    }
    if (at > start) {
        place->before = at[-1];
        place->count = UINT16_MAX;
        (void)pass(start, at, place->before, &place->count);
    }
    return has_line;
}

/* @return where the next line or key begins; NULL if that is not before `to` */
static const char *find_start(const struct time_place *place, struct slice text, size_t at,
                              size_t to)
{
    if (place->key_size == 0) {
        const char *newline = at == 0 ? NULL : memchr(text.data + at - 1, '\n', to - at);
        return at == 0 ? text.data : newline == NULL ? NULL : newline + 1;
    }
    size_t end = to + place->key_size - 1 < text.size ? to + place->key_size - 1 : text.size;
    return memmem(text.data + at, end - at, place->key, place->key_size);
}

bool time_place_next(const struct time_place *place, struct slice text, size_t *at, size_t to,
                     struct slice *rest)
{
    for (; *at < to; ++*at) {
        const char *start = find_start(place, text, *at, to);
        if (start == NULL) {
            break;
        }
        *at = (size_t)(start - text.data);
        size_t size = text.size - *at < TIME_PLACE_REACH ? text.size - *at : TIME_PLACE_REACH;
        const char *end = memchr(start, '\n', size);
        end = end == NULL ? start + size : end - (end > start && end[-1] == '\r');
        uint16_t count = place->count;
        const char *time = start + place->key_size;
        if (place->key_size == 0) {
            time += utf8_mark_size((struct slice){start, (size_t)(end - start)});
            time = pass(time, end, place->before, &count);
            time += time < end && *time == '"';
        }
        bool is_in_word = is_word(place->key[0]) && *at > 0 && is_word(start[-1]);
        if (count == place->count && time < end && !is_in_word) {
            *rest = (struct slice){time, (size_t)(end - time)};
            return true;
        }
    }
    *at = to;
    return false;
}
