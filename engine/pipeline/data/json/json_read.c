#include "pipeline/data/json/json_read.h"

#include <string.h>

#include "base/buffer.h"
#include "base/check.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/json/json_check.h"
#include "pipeline/data/json/json_decimals.h"
#include "pipeline/data/json/json_escape.h"
#include "pipeline/data/json/json_number.h"
#include "pipeline/data/scan.h"

static inline bool is_blank(char c)
{
    return c == ' ' || c == '\n' || c == '\t' || c == '\r';
}

static const char *skip_blanks(const char *at, const char *end)
{
    while (at < end && is_blank(*at)) {
        at++;
    }
    return at;
}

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

/* @param at  after the quote that opens it @return after the quote that ends it, or the end */
static const char *skip_string(const char *at, const char *end)
{
    at = scan_to_quote(at, end);
    while (end - at > 2 && *at == '\\') {
        at = scan_to_quote(at + 2, end);
    }
    return at < end && *at == '"' ? at + 1 : end;
}

static const char *skip_container(const char *at, const char *end)
{
    size_t depth = 0;
    while (at < end) {
        char c = *at++;
        if (c == '"') {
            at = skip_string(at, end);
        } else if (c == '{' || c == '[') {
            depth++;
        } else if ((c == '}' || c == ']') && --depth == 0) {
            return at;
        }
    }
    return end;
}

const char *json_skip(const char *at, const char *end)
{
    if (at == end) {
        return end;
    }
    if (*at == '"') {
        return skip_string(at + 1, end);
    }
    if (*at == '{' || *at == '[') {
        return skip_container(at, end);
    }
    while (at < end && *at != ',' && *at != '}' && *at != ']' && !is_blank(*at)) {
        at++;
    }
    return at;
}

bool mill_json_begin(struct mill_cursor *c, const char *text, size_t size)
{
    const char *end = text + size;
    const char *at = skip_blanks(text, end);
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
    c->at = skip_blanks(c->at, c->end);
    if (c->at < c->end && *c->at == ',') {
        c->at = skip_blanks(c->at + 1, c->end);
    }
    return c->at < c->end && *c->at != '}' && *c->at != ']';
}

/* Returns a member's name, and moves to its value. */
static struct slice take_name(struct mill_cursor *c)
{
    struct slice name = take_token(c);
    c->at = skip_blanks(c->at, c->end);
    c->at += c->at < c->end && *c->at == ':';
    c->at = skip_blanks(c->at, c->end);
    return name;
}

bool mill_json_next(struct mill_cursor *c, struct buffer *scratch)
{
    buffer_clear(scratch);
    if (!advance(c)) {
        return false;
    }
    struct slice name = c->key.reserved != 0 ? take_name(c) : (struct slice){"", 0};
    struct slice token = take_token(c);
    if (buffer_reserve(scratch, name.size + token.size) != 0) {
        c->value = cell_bad("larger than 16 MiB");
        return true;
    }
    struct mill_cell key = cell_in(name, scratch);
    c->key.ptr = key.kind == MILL_STRING ? key.ptr : NULL;
    c->key.len = key.kind == MILL_STRING ? key.len : 0;
    c->value = value_in(token, scratch);
    return true;
}

static bool is_named(struct slice token, struct slice name)
{
    struct slice inner;
    return is_string(token, &inner) && inner.size >= name.size &&
           json_means(inner.data, inner.size, name);
}

/* --- finding a member --- */

/*
 * A function reads several fields of a record, one after the other. So a thread keeps the members
 * that it has passed in its last two texts. A text is known by a copy of its bytes, because its
 * memory may hold another text by then.
 */
#define KNOWN_BYTES_MAX   1024
#define KNOWN_MEMBERS_MAX 32

struct known_member {
    uint64_t name_head; /* as head_of gives it */
    uint16_t name_at;   /* without its quotes; it has no escape */
    uint16_t name_size;
    uint16_t value_at;
    uint16_t value_end;
    struct mill_cell last; /* its value as it was read last; only a number stays valid */
};

struct known_text {
    size_t size;
    uint32_t count;
    uint32_t end; /* of the last known member, or after the brace */
    struct known_member members[KNOWN_MEMBERS_MAX];    /* the text's first members */
    char bytes[KNOWN_BYTES_MAX + 2 * sizeof(bytes16)]; /* then a backslash, to stop searches */
};

/* @return NULL: it is too long, or does not begin with a brace */
static inline struct known_text *know(const char *text, size_t size)
{
    static _Thread_local struct known_text texts[2];
    static _Thread_local uint32_t last;
    if (size > KNOWN_BYTES_MAX || size == 0 || text[0] != '{') {
        return NULL;
    }
    for (uint32_t i = 0; i < 2; i++, last ^= 1) {
        if (texts[last].size == size && memcmp(texts[last].bytes, text, size) == 0) {
            return &texts[last];
        }
    }
    last ^= 1;
    struct known_text *k = &texts[last];
    k->size = size;
    k->count = 0;
    k->end = 1;
    memcpy(k->bytes, text, size);
    k->bytes[size] = '\\';
    return k;
}

/* to_quote and to_value_end read the copy. Returns the first quote or backslash. */
static inline const char *to_quote(const char *at)
{
    for (;; at += sizeof(bytes16)) {
        bytes16 bytes = scan_load(at);
        uint32_t found = scan_bits((bytes == '"') | (bytes == '\\'));
        if (found != 0) {
            return at + __builtin_ctz(found);
        }
    }
}

/* The end of a value, as json_skip finds it. */
static inline const char *to_value_end(const char *at, const char *end)
{
    if (*at == '"') {
        const char *quote = to_quote(at + 1);
        return *quote == '"' ? quote + 1 : json_skip(at, end);
    }
    bytes16 bytes = scan_load(at);
    uint32_t found = scan_bits((bytes == ',') | (bytes == '}') | (bytes == ']') | (bytes <= ' '));
    const char *stop = at + __builtin_ctz(found | 1u << sizeof(bytes16));
    bool is_sure = *at != '{' && *at != '[' && stop < end && (*stop == ',' || *stop == '}');
    return is_sure ? stop : json_skip(at, end);
}

/*
 * Packs a name's first bytes into a number. For names of one size, equal numbers mean that the
 * first eight bytes are equal.
 */
static inline uint64_t head_of(struct slice name)
{
    const uint8_t *b = (const uint8_t *)name.data;
    size_t size = name.size;
    if (size >= sizeof(uint64_t)) {
        return bytes_get_u64(b);
    }
    if (size >= sizeof(uint32_t)) {
        return (uint64_t)bytes_get_u32(b) << 32 | bytes_get_u32(b + size - sizeof(uint32_t));
    }
    return size == 0 ? 0 : (uint64_t)b[0] << 16 | (uint64_t)b[size / 2] << 8 | b[size - 1];
}

/* Remembers the next member. @return false at the end, at the limit, or for an unusual form */
static inline bool learn_member(struct known_text *k)
{
    const char *end = k->bytes + k->size;
    const char *at = k->bytes + k->end;
    at += *at == ',';
    at += *at == ' ';
    if (*at != '"' || k->count == KNOWN_MEMBERS_MAX) {
        return false;
    }
    const char *quote = to_quote(at + 1);
    if (*quote != '"' || quote[1] != ':') {
        return false;
    }
    const char *value = quote + 2 + (quote[2] == ' ');
    if (value < end && is_blank(*value)) {
        value = skip_blanks(value, end); /* such as the mark of a decimal */
    }
    if (value >= end) {
        return false;
    }
    k->end = (uint32_t)(to_value_end(value, end) - k->bytes);
    k->members[k->count++] = (struct known_member){
        .name_head = head_of((struct slice){at + 1, (size_t)(quote - at - 1)}),
        .name_at = (uint16_t)(at + 1 - k->bytes),
        .name_size = (uint16_t)(quote - at - 1),
        .value_at = (uint16_t)(value - k->bytes),
        .value_end = (uint16_t)k->end,
    };
    return true;
}

static inline bool has_name(const struct known_text *k, const struct known_member *m,
                            struct slice name, uint64_t head)
{
    return m->name_head == head && m->name_size == name.size &&
           (name.size <= sizeof head || memcmp(k->bytes + m->name_at, name.data, name.size) == 0);
}

static inline struct known_member *find_known(struct known_text *k, struct slice name)
{
    uint64_t head = head_of(name);
    struct known_member *m = k->members;
    for (const struct known_member *end = m + k->count; m < end; m++) {
        if (has_name(k, m, name, head)) {
            return m;
        }
    }
    for (; learn_member(k); m++) {
        if (has_name(k, m, name, head)) {
            return m;
        }
    }
    return NULL;
}

/* Moves the cursor past the member `name`. @return its value; data is NULL if it is missing */
static struct slice find_token(struct mill_cursor *c, struct slice name)
{
    while (advance(c)) {
        struct slice own = take_name(c);
        struct slice token = take_token(c);
        if (is_named(own, name)) {
            return token;
        }
    }
    return (struct slice){NULL, 0};
}

static struct mill_cell read_token(struct slice token, struct buffer *scratch)
{
    buffer_clear(scratch);
    return buffer_reserve(scratch, token.size) == 0 ? value_in(token, scratch)
                                                    : cell_bad("larger than 16 MiB");
}

bool mill_json_find(struct mill_cursor *c, const char *text, size_t size, const char *name,
                    size_t name_size, struct buffer *scratch)
{
    struct slice wanted = {name, name_size};
    struct known_text *k = know(text, size);
    struct known_member *m = k != NULL ? find_known(k, wanted) : NULL;
    if (m != NULL) {
        *c = (struct mill_cursor){
            .at = text + m->value_end, .end = text + size, .key.reserved = 1, .value = m->last};
        if (m->last.kind != MILL_NUMBER) {
            struct slice token = {text + m->value_at, (size_t)(m->value_end - m->value_at)};
            struct mill_cell value = read_token(token, scratch);
            c->value = value;
            m->last = value;
        }
        return true;
    }
    if (!mill_json_begin(c, text, size) || c->key.reserved == 0) {
        return false;
    }
    c->at = k != NULL ? text + k->end : c->at;
    struct slice token = find_token(c, wanted);
    if (token.data != NULL) {
        c->value = read_token(token, scratch);
    }
    return token.data != NULL;
}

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
    struct slice wanted = {name, strlen(name)};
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
    const char *at = skip_blanks(text.data, end);
    while (end > at && is_blank(end[-1])) {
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
    *c = (struct mill_cursor){.at = skip_blanks(text, text + size), .end = text + size};
    c->value = cell_in(take_token(c), scratch);
    return NULL;
}
