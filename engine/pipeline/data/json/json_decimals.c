#include "pipeline/data/json/json_decimals.h"

#include <inttypes.h>
#include <string.h>

#include "pipeline/data/decimal.h"
#include "pipeline/data/json/json_scan.h"

struct mill_cell json_marked_cell(struct mill_cell cell, struct slice token)
{
    struct mill_decimal d;
    bool is_number =
        cell.kind == MILL_NUMBER || cell.kind == MILL_INT64 || cell.kind == MILL_UINT64;
    if (!is_number || !decimal_parse(token, &d)) {
        const char *reason = is_number ? decimal_too_long : "not a decimal";
        return (struct mill_cell){.kind = MILL_BAD, .len = (uint32_t)strlen(reason), .ptr = reason};
    }
    return (struct mill_cell){.kind = MILL_NUMBER,
                              .known = MILL_MAY_NEED_TEXT | MILL_IS_DECIMAL,
                              .len = 1,
                              .num = mill_decimal_number(&d)};
}

void mill_json_drop_marks(struct buffer *b, size_t from)
{
    char *end = b->data + b->size;
    char *at = memchr(b->data + from, JSON_DECIMAL_MARK[0], b->size - from);
    char *to = at;
    if (at == NULL) {
        return;
    }
    while (at < end) {
        if (*at == JSON_DECIMAL_MARK[0] && end - at >= JSON_DECIMAL_MARK_BYTES &&
            memcmp(at, JSON_DECIMAL_MARK, JSON_DECIMAL_MARK_BYTES) == 0) {
            at += JSON_DECIMAL_MARK_BYTES;
        } else {
            *to++ = *at++;
        }
    }
    b->size = (size_t)(to - b->data);
}

void mill_json_decimal(struct buffer *b, const struct mill_decimal *d)
{
    char bytes[DECIMAL_TEXT_BYTES];
    struct slice text = decimal_format(d, bytes);
    (void)!buffer_append(b, JSON_DECIMAL_MARK, JSON_DECIMAL_MARK_BYTES);
    (void)!buffer_append(b, text.data, text.size); /* a failure sticks in b->failed */
}

/* --- marks as a list of places --- */

static bool is_digit(char c)
{
    return c >= '0' && c <= '9';
}

/* Find the next number or string. @param rest  out: the text after it. @return empty at the end */
static struct slice next_token(struct slice *rest)
{
    const char *end = rest->data + rest->size;
    const char *begin = rest->data;
    while (begin < end && *begin != '"' && *begin != '-' && !is_digit(*begin)) {
        begin++;
    }
    const char *at = begin < end && *begin == '"' ? json_end_of_string(begin + 1, end) : begin;
    while (at < end && *begin != '"' && !json_ends_scalar(*at)) {
        at++;
    }
    *rest = (struct slice){at, (size_t)(end - at)};
    return (struct slice){begin, (size_t)(at - begin)};
}

void json_split_marks(struct slice text, struct buffer *into, struct buffer *places)
{
    size_t from = into->size;
    (void)!buffer_append(into, text.data, text.size);
    if (into->failed || memchr(text.data, JSON_DECIMAL_MARK[0], text.size) == NULL) {
        return;
    }
    mill_json_drop_marks(into, from);
    uint32_t place = 0;
    for (struct slice rest = text, token; (token = next_token(&rest)).size > 0; place++) {
        if (token.data[0] != '"' && json_is_marked(token.data)) {
            (void)!buffer_printf(places, ",%" PRIu32, place);
        }
    }
}

static bool next_place(struct slice *places, uint32_t *place)
{
    struct slice digits = next_token(places);
    *place = 0;
    for (size_t i = 0; i < digits.size; i++) {
        *place = *place * 10 + (uint32_t)(digits.data[i] - '0');
    }
    return digits.size > 0;
}

bool json_join_marks(struct slice text, struct slice places, struct buffer *into)
{
    const char *copied = text.data;
    struct slice rest = text;
    for (uint32_t passed = 0, place; next_place(&places, &place);) {
        struct slice token = {NULL, 0};
        for (; passed <= place && rest.size > 0; passed++) {
            token = next_token(&rest);
        }
        if (token.size == 0 || token.data[0] == '"') {
            return false;
        }
        (void)!buffer_append(into, copied, (size_t)(token.data - copied));
        (void)!buffer_append(into, JSON_DECIMAL_MARK, JSON_DECIMAL_MARK_BYTES);
        copied = token.data;
    }
    (void)!buffer_append(into, copied, (size_t)(text.data + text.size - copied));
    return true;
}
