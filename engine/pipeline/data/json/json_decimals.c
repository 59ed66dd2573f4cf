#include "pipeline/data/json/json_decimals.h"

#include <string.h>

#include "pipeline/data/decimal.h"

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
