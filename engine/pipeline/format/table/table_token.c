#include "pipeline/format/table/table_token.h"

#include "base/limits.h"
#include "pipeline/data/json/json_read.h"

const char *table_token_skip_unusual(const char *at, const char *end)
{
    if (*at != '"') {
        return json_skip(at, end);
    }
    const char *stop = json_string_stop(at + 1);
    while (stop < end && *stop == '\\') {
        stop = json_string_stop(stop + 2);
    }
    return stop < end && *stop == '"' ? stop + 1 : at;
}

/*
 * The skip functions return the position after the value, or NULL. The only blanks that they accept
 * are single blanks after a comma or a colon.
 */

static inline const char *skip_string(const char *at)
{
    at = json_string_stop(at + 1);
    return *at == '"' ? at + 1 : NULL;
}

/* Skips up to 16 digits. A further digit makes the caller fail, since it expects a comma. */
static inline const char *skip_digits(const char *at)
{
    uint32_t count = json_count_digits(at);
    return count > 0 ? at + count : NULL;
}

static inline const char *skip_number(const char *at)
{
    at += *at == '-';
    at = *at == '0' ? at + 1 : skip_digits(at);
    return at != NULL && *at == '.' ? skip_digits(at + 1) : at;
}

static inline const char *skip_mark(const char *at, char mark)
{
    return at == NULL || *at != mark ? NULL : json_pass_sign(at);
}

static const char *skip_nested(const char *at, uint32_t depth)
{
    char last = *at++ == '{' ? '}' : ']';
    if (*at == last) {
        return at + 1;
    }
    for (; at != NULL; at = skip_mark(at, ',')) {
        if (last == '}') {
            at = *at == '"' ? skip_mark(skip_string(at), ':') : NULL;
        }
        if (at == NULL) {
            break;
        }
        if (*at == '"') {
            at = skip_string(at);
        } else if (*at <= '9') {
            at = skip_number(at);
        } else if (*at == '{' || *at == '[') {
            at = depth < LIMIT_JSON_DEPTH_MAX ? skip_nested(at, depth + 1) : NULL;
        } else {
            at = json_end_of_word(at, LIMIT_TEXT_PADDING);
        }
        if (at != NULL && *at == last) {
            return at + 1;
        }
    }
    return NULL;
}

const char *table_token_skip_nested(const char *at)
{
    return skip_nested(at, 1);
}
