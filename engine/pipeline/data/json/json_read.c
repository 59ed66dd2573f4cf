#include "pipeline/data/json/json_read.h"

#include <string.h>

#include "base/buffer.h"
#include "base/check.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/json/json_check.h"
#include "pipeline/data/json/json_decimals.h"
#include "pipeline/data/json/json_escape.h"
#include "pipeline/data/json/json_number.h"
#include "pipeline/data/json/json_scan.h"

/* --- values --- */

static struct mill_cell word_cell(struct slice token)
{
    if (slice_is(token, "null")) {
        return (struct mill_cell){.kind = MILL_EMPTY, .known = 1};
    }
    if (slice_is(token, "true") || slice_is(token, "false")) {
        return (struct mill_cell){.kind = MILL_BOOLEAN, .len = token.size == 4};
    }
    return cell_bad("no JSON value");
}

static struct mill_cell unescaped(struct slice inner, char *into)
{
    size_t size = json_unescape(inner.data, inner.size, into);
    return size == SIZE_MAX ? cell_bad("a string with an invalid escape")
                            : cell_bytes(MILL_STRING, (struct slice){into, size});
}

/* Whether a token is a string. @param inner  out: the string without its quotes */
static bool is_string(struct slice token, struct slice *inner)
{
    if (token.size < 2 || token.data[0] != '"' || token.data[token.size - 1] != '"') {
        return false;
    }
    *inner = (struct slice){token.data + 1, token.size - 2};
    return true;
}

static struct mill_cell other_cell(struct slice token)
{
    switch (token.size == 0 ? '\0' : token.data[0]) {
    case '{':
        return cell_bytes(MILL_RECORD, token);
    case '[':
        return cell_bytes(MILL_LIST, token);
    case '-':
    case '0':
    case '1':
    case '2':
    case '3':
    case '4':
    case '5':
    case '6':
    case '7':
    case '8':
    case '9':
        return json_number_cell(token);
    default:
        return word_cell(token);
    }
}

struct mill_cell json_cell(struct slice token, struct arena *arena)
{
    struct slice inner;
    if (!is_string(token, &inner)) {
        return other_cell(token);
    }
    if (memchr(inner.data, '\\', inner.size) == NULL) {
        return cell_bytes(MILL_STRING, inner);
    }
    return unescaped(inner, arena_alloc(arena, inner.size));
}

struct mill_cell json_plain_cell(struct slice token)
{
    struct slice inner;
    return is_string(token, &inner) ? cell_bytes(MILL_STRING, inner) : other_cell(token);
}

/*
 * Like json_cell, but strings with escapes are appended to a buffer. The buffer must have room for
 * token.size bytes, so that it does not move.
 */
static struct mill_cell cell_in(struct slice token, struct buffer *scratch)
{
    struct slice inner;
    if (!is_string(token, &inner)) {
        return other_cell(token);
    }
    if (memchr(inner.data, '\\', inner.size) == NULL) {
        return cell_bytes(MILL_STRING, inner);
    }
    check(scratch->capacity - scratch->size >= inner.size);
    struct mill_cell cell = unescaped(inner, scratch->data + scratch->size);
    scratch->size += cell.kind == MILL_STRING ? cell.len : 0;
    return cell;
}

/* Like cell_in, for a value that a container has before it. */
static inline struct mill_cell value_in(struct slice token, struct buffer *scratch)
{
    struct mill_cell cell = cell_in(token, scratch);
    return json_is_marked(token.data) ? json_marked_cell(cell, token) : cell;
}

/* --- iterating --- */

const char *json_skip(const char *at, const char *end)
{
    if (at == end) {
        return end;
    }
    if (*at == '"') {
        return json_end_of_string(at + 1, end);
    }
    if (*at == '{' || *at == '[') {
        return json_end_of_nested(at, end);
    }
    while (at < end && !json_ends_scalar(*at)) {
        at++;
    }
    return at;
}

bool mill_json_begin(struct mill_cursor *c, const char *text, size_t size)
{
    const char *end = text + size;
    const char *at = json_skip_blanks(text, end);
    *c = (struct mill_cursor){.at = at, .end = end};
    if (at == end || (*at != '{' && *at != '[')) {
        return false;
    }
    c->key.reserved = *at == '{'; /* its elements have names */
    c->at++;
    return true;
}

static struct slice take_token(struct mill_cursor *c)
{
    const char *start = c->at;
    c->at = json_skip(start, c->end);
    return (struct slice){start, (size_t)(c->at - start)};
}

/* Moves to the next member or element. @return false at the container's end */
static bool advance(struct mill_cursor *c)
{
    c->at = json_skip_blanks(c->at, c->end);
    if (c->at < c->end && *c->at == ',') {
        c->at = json_skip_blanks(c->at + 1, c->end);
    }
    return c->at < c->end && *c->at != '}' && *c->at != ']';
}

/* Returns a member's name, and moves to its value. */
static struct slice take_name(struct mill_cursor *c)
{
    struct slice name = take_token(c);
    c->at = json_skip_blanks(c->at, c->end);
    c->at += c->at < c->end && *c->at == ':';
    c->at = json_skip_blanks(c->at, c->end);
    return name;
}

/* A value that needs no scratch buffer. @return false: it is a string with escapes */
static inline bool take_plain(struct mill_cursor *c, struct mill_cell *cell)
{
    const char *start = c->at;
    if (start < c->end && *start != '"') {
        *cell = other_cell(take_token(c));
        return true;
    }
    const char *quote = start < c->end ? scan_to_quote(start + 1, c->end) : c->end;
    if (quote == c->end || *quote != '"') {
        return false;
    }
    *cell = cell_bytes(MILL_STRING, (struct slice){start + 1, (size_t)(quote - start - 1)});
    c->at = quote + 1;
    return true;
}

/* The usual member or element: no escapes, no blank before the colon, no mark of a decimal. */
static inline bool next_plain(struct mill_cursor *c, size_t size_max)
{
    const char *start = c->at;
    struct mill_cell key = cell_bytes(MILL_STRING, (struct slice){"", 0});
    if (c->key.reserved != 0) {
        if (*start != '"' || !take_plain(c, &key) || c->end - c->at < 2 || *c->at != ':') {
            return false;
        }
        c->at += c->at[1] == ' ' ? 2 : 1;
    }
    if (c->at == c->end || json_is_blank(*c->at) || json_is_marked(c->at) ||
        !take_plain(c, &c->value)) {
        return false;
    }
    c->key.ptr = c->key.reserved != 0 ? key.ptr : NULL;
    c->key.len = key.len;
    return (size_t)(c->at - start) <= size_max;
}

__attribute__((noinline)) static void next_any(struct mill_cursor *c, struct buffer *scratch)
{
    buffer_clear(scratch);
    struct slice name = c->key.reserved != 0 ? take_name(c) : (struct slice){"", 0};
    struct slice token = take_token(c);
    if (buffer_reserve(scratch, name.size + token.size) != 0) {
        c->value = cell_bad("larger than 16 MiB");
        return;
    }
    struct mill_cell key = cell_in(name, scratch);
    c->key.ptr = key.kind == MILL_STRING ? key.ptr : NULL;
    c->key.len = key.kind == MILL_STRING ? key.len : 0;
    c->value = value_in(token, scratch);
}

bool mill_json_next(struct mill_cursor *c, struct buffer *scratch)
{
    if (!advance(c)) {
        return false;
    }
    const char *start = c->at;
    if (!next_plain(c, scratch->max)) {
        c->at = start;
        next_any(c, scratch);
    }
    return true;
}

static bool is_named(struct slice token, struct slice name)
{
    struct slice inner;
    return is_string(token, &inner) && inner.size >= name.size &&
           json_means(inner.data, inner.size, name);
}

/* --- finding a member --- */

struct mill_cell json_value_cell(struct slice token, struct buffer *scratch)
{
    buffer_clear(scratch);
    return buffer_reserve(scratch, token.size) == 0 ? value_in(token, scratch)
                                                    : cell_bad("larger than 16 MiB");
}

bool json_find_from(struct mill_cursor *c, struct slice text, const char *at, struct slice name,
                    struct buffer *scratch)
{
    if (!mill_json_begin(c, text.data, text.size) || c->key.reserved == 0) {
        return false;
    }
    c->at = at > c->at ? at : c->at;
    while (advance(c)) {
        struct slice own = take_name(c);
        struct slice token = take_token(c);
        if (is_named(own, name)) {
            c->value = json_value_cell(token, scratch);
            return true;
        }
    }
    return false;
}

/* --- whole values --- */

struct mill_cell json_member(struct slice object, const char *name, struct buffer *scratch)
{
    struct mill_cursor c;
    bool is_found = object.size > 0 &&
                    mill_json_find(&c, object.data, object.size, name, strlen(name), scratch);
    return is_found ? c.value : (struct mill_cell){.kind = MILL_EMPTY};
}

bool json_next_item(struct mill_cursor *c, struct json_item *item)
{
    if (!advance(c)) {
        return false;
    }
    item->name = c->key.reserved != 0 ? take_name(c) : (struct slice){"", 0};
    item->value = take_token(c);
    return true;
}

struct slice json_member_text(struct slice object, const char *name)
{
    struct mill_cursor c;
    struct slice wanted = slice_of(name);
    bool is_open = object.size > 0 && mill_json_begin(&c, object.data, object.size);
    for (struct json_item item; is_open && json_next_item(&c, &item);) {
        if (is_named(item.name, wanted)) {
            return item.value;
        }
    }
    return (struct slice){"", 0};
}

uint32_t json_count(struct slice container)
{
    struct mill_cursor c;
    uint32_t count = 0;
    bool is_open = mill_json_begin(&c, container.data, container.size);
    for (struct json_item item; is_open && json_next_item(&c, &item);) {
        count++;
    }
    return count;
}

struct slice json_trim(struct slice text)
{
    const char *end = text.data + text.size;
    const char *at = json_skip_blanks(text.data, end);
    while (end > at && json_is_blank(end[-1])) {
        end--;
    }
    return (struct slice){at, (size_t)(end - at)};
}

const char *mill_json_value(struct mill_cursor *c, const char *text, size_t size,
                            struct buffer *scratch)
{
    size_t wrong_at = 0;
    const char *wrong = json_check((struct slice){text, size}, &wrong_at);
    if (wrong != NULL) {
        return wrong;
    }
    buffer_clear(scratch);
    if (buffer_reserve(scratch, size) != 0) {
        return "larger than 16 MiB";
    }
    *c = (struct mill_cursor){.at = json_skip_blanks(text, text + size), .end = text + size};
    c->value = cell_in(take_token(c), scratch);
    return NULL;
}
