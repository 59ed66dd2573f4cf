#include "formats/logs/logfmt.h"

#include "base/ffi.h"
#include "base/hex.h"
#include "base/text_ffi.h"
#include "pipeline/data/json/json_escape.h"

static bool is_blank(char c)
{
    return c == ' ' || (c >= '\t' && c <= '\r');
}

/* @param at  after the opening quote  @return the closing quote, or `end` */
static const char *find_closing(const char *at, const char *end, bool *has_escapes)
{
    for (; at < end && *at != '"'; at++) {
        if (*at == '\\' && at + 1 < end) {
            *has_escapes = true;
            at++;
        }
    }
    return at;
}

/* @param at  after the =  @return what follows the value */
static const char *take_value(const char *at, const char *end, struct logfmt_pair *pair,
                              const char **wrong)
{
    const char *start = at;
    if (at < end && *at == '"') {
        at = find_closing(++start, end, &pair->has_escapes);
        pair->value = (struct slice){start, (size_t)(at - start)};
        *wrong = at == end ? "a closing quote" : NULL;
        return at + (at < end);
    }
    while (at < end && !is_blank(*at)) {
        at++;
    }
    pair->value = (struct slice){start, (size_t)(at - start)};
    return at;
}

bool logfmt_take(struct slice *rest, struct logfmt_pair *pair, const char **wrong)
{
    const char *at = rest->data;
    const char *end = at + rest->size;
    while (at < end && is_blank(*at)) {
        at++;
    }
    const char *key = at;
    while (at < end && *at != '=' && *at != '"' && !is_blank(*at)) {
        at++;
    }
    *pair = (struct logfmt_pair){.key = {key, (size_t)(at - key)}};
    *wrong = at == key && at < end ? "a key" : NULL;
    if (at > key && at < end && *at == '=') {
        at = take_value(at + 1, end, pair, wrong);
    }
    if (*wrong == NULL && at < end && !is_blank(*at)) {
        *wrong = pair->value.data == NULL ? "a =" : "a blank";
    }
    *rest = (struct slice){at, (size_t)(end - at)};
    return *wrong == NULL && pair->key.size > 0;
}

/* @param taken  out: bytes of the escape  @return bytes written; SIZE_MAX: it is not an escape */
static size_t read_escape(const char *at, size_t left, size_t *taken, char *into)
{
    if (left >= 4 && at[1] == 'x' && hex_byte(at + 2) >= 0) {
        *taken = 4;
        *into = (char)hex_byte(at + 2);
        return 1;
    }
    *taken = left >= 6 && at[1] == 'u' ? 6 : 2;
    size_t size = *taken <= left ? json_unescape(at, *taken, into) : SIZE_MAX;
    if (size == SIZE_MAX && *taken == 6 && left >= 12 && at[6] == '\\') { /* two surrogates */
        *taken = 12;
        size = json_unescape(at, *taken, into);
    }
    return size;
}

size_t logfmt_unescape(struct slice value, char *into)
{
    size_t size = 0;
    for (size_t at = 0, taken = 0; at < value.size; at += taken) {
        size_t written = value.data[at] == '\\'
                             ? read_escape(value.data + at, value.size - at, &taken, into + size)
                             : SIZE_MAX;
        if (written == SIZE_MAX) {
            into[size] = value.data[at];
            written = taken = 1;
        }
        size += written;
    }
    return size;
}

int32_t mill_logfmt_count(const char *s, size_t size)
{
    struct slice rest = {s, size};
    struct logfmt_pair pair;
    const char *wrong = NULL;
    int32_t count = 0;
    bool has_value = false;
    for (; logfmt_take(&rest, &pair, &wrong); count++) {
        has_value = has_value || pair.value.data != NULL;
    }
    return wrong == NULL && has_value ? count : 0;
}

bool mill_logfmt_next(const char *s, struct mill_range *ranges, struct buffer *into)
{
    struct slice rest = {s + ranges[0].from, ranges[0].to - ranges[0].from};
    struct logfmt_pair pair;
    logfmt_take(&rest, &pair, &(const char *){NULL});
    uint32_t key = (uint32_t)(pair.key.data - s);
    ranges[0].from = (uint32_t)(rest.data - s);
    ranges[1] = (struct mill_range){key, key + (uint32_t)pair.key.size};
    buffer_clear(into);
    if (!pair.has_escapes) {
        (void)!buffer_append(into, pair.value.data, pair.value.size);
    } else if (buffer_reserve(into, pair.value.size) == 0) {
        into->size = logfmt_unescape(pair.value, into->data);
    }
    return pair.value.data != NULL;
}
