/*
 * Treats a record like the Lua table that a script would make of it, without making that table:
 * checks whether the table could be made, and writes it as JSON or msgpack. Members are sorted,
 * null members are dropped unless the job keeps nulls, numbers keep their text, and strings are
 * spelled as the engine spells them.
 *
 * The text is that of a record that was read: its structure was checked, but not how its values are
 * spelled (data/json/json_read.h).
 */
#include "pipeline/data/json/json_sorted.h"

#include <string.h>

#include "base/ffi.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/decimal.h"
#include "pipeline/data/json/json.h"
#include "pipeline/data/json/json_decimals.h"
#include "pipeline/data/json/json_escape.h"
#include "pipeline/data/json/json_number.h"
#include "pipeline/data/json/json_read.h"
#include "pipeline/data/json/json_scan.h"

#define MEMBERS_MAX    64   /* of an object; with more, a table is made */
#define DEPTH_MAX      32   /* of tables that are written */
#define DIGITS_PLAIN   15   /* fewer than a double holds */
#define REMEMBERED_MAX 4096 /* bytes of a record, and of what was written for it */

static bool is_end(const char *at, const char *end)
{
    return at == end || json_ends_scalar(*at);
}

/* Skips a whole number that is written unchanged. @return its end, or NULL */
static const char *skip_whole_number(const char *at, const char *end)
{
    at += at < end && *at == '-';
    const char *first = at;
    while (at < end && *at >= '0' && *at <= '9') {
        at++;
    }
    bool is_zero = first < at && *first == '0';
    bool is_whole = at > first && at - first <= DIGITS_PLAIN && is_end(at, end);
    return is_whole && (!is_zero || (at - first == 1 && first[-1] != '-')) ? at : NULL;
}

static const char *skip_word(const char *at, const char *end)
{
    const char *after = json_end_of_word(at, (size_t)(end - at));
    return after != NULL && is_end(after, end) ? after : NULL;
}

bool mill_json_is_plain(const char *text, size_t size)
{
    const char *end = text + size;
    const char *at = text;
    while (at != NULL && at < end) {
        char c = *at;
        if (c == '"') {
            at = json_end_of_unescaped(at + 1, end);
        } else if (c == ',' || c == ':' || c == '{' || c == '}' || c == '[' || c == ']' ||
                   json_is_blank(c)) {
            at++;
        } else {
            at = c == '-' || (c >= '0' && c <= '9') ? skip_whole_number(at, end)
                                                    : skip_word(at, end);
        }
    }
    return at != NULL;
}

/* --- writing --- */

struct member {
    struct slice name; /* without quotes */
    struct slice value;
    bool is_plain; /* the value is written as it stands */
};

static struct slice take(const char **at, const char *end)
{
    const char *from = json_skip_blanks(*at, end);
    const char *to = json_skip(from, end);
    *at = json_skip_blanks(to, end);
    return (struct slice){from, (size_t)(to - from)};
}

/* The next element of an array. */
static struct slice take_element(const char **at, const char *end)
{
    struct slice element = take(at, end);
    *at += *at < end && **at == ',';
    *at = json_skip_blanks(*at, end);
    return element;
}

/* Most names differ in their first byte. An empty name has its closing quote there. */
static inline int compare(struct slice a, struct slice b)
{
    if (a.data[0] != b.data[0] && a.size > 0 && b.size > 0) {
        return (uint8_t)a.data[0] - (uint8_t)b.data[0];
    }
    int order = memcmp(a.data, b.data, a.size < b.size ? a.size : b.size);
    return order != 0 ? order : (a.size > b.size) - (a.size < b.size);
}

/* The members of an object as they come, and their order by name. */
struct members {
    struct member items[MEMBERS_MAX];
    uint8_t order[MEMBERS_MAX];
    uint32_t count;
};

/* Inserts the next item into the order. Of several items with one name, the first counts. */
static void insert(struct members *all)
{
    struct slice name = all->items[all->count].name;
    uint32_t at = all->count;
    int order = 1;
    while (at > 0 && (order = compare(all->items[all->order[at - 1]].name, name)) > 0) {
        at--;
    }
    if (at > 0 && order == 0) {
        return;
    }
    uint8_t moved = (uint8_t)all->count++;
    for (; at < all->count; at++) {
        uint8_t next = all->order[at];
        all->order[at] = moved;
        moved = next;
    }
}

/* @return after the value */
static const char *read_value(const char *at, const char *end, struct member *m)
{
    const char *after =
        at < end && *at == '"' ? json_end_of_unescaped(at + 1, end) : skip_whole_number(at, end);
    m->is_plain = after != NULL;
    after = m->is_plain ? after : json_skip(at, end);
    m->value = (struct slice){at, (size_t)(after - at)};
    return after;
}

/* Skips a punctuation mark and the blanks around it. */
static inline const char *skip_sign(const char *at, const char *end, char sign)
{
    at = json_skip_blanks(at, end);
    return json_skip_blanks(at + (at < end && *at == sign), end);
}

/* @return false: it has too many members, or a name with an escape */
static bool read_members(struct slice text, struct members *all)
{
    const char *end = text.data + text.size - 1; /* its brace */
    const char *at = json_skip_blanks(text.data + 1, end);
    all->count = 0;
    memset(all->order, 0, sizeof all->order);
    while (at < end) {
        const char *after = *at == '"' ? json_end_of_unescaped(at + 1, end) : NULL;
        if (after == NULL || all->count == MEMBERS_MAX) {
            return false;
        }
        struct member *m = &all->items[all->count];
        m->name = (struct slice){at + 1, (size_t)(after - at) - 2};
        at = skip_sign(read_value(skip_sign(after, end, ':'), end, m), end, ',');
        insert(all);
    }
    return true;
}

static bool is_null(const struct member *m)
{
    return !m->is_plain && slice_is(m->value, "null");
}

/* Leave out the members that are null, unless they are kept. @return false: Lua must do that */
static bool drop_nulls(struct members *all, uint32_t nulls)
{
    uint32_t count = all->count;
    all->count = 0;
    for (uint32_t i = 0; i < count; i++) {
        all->order[all->count] = all->order[i];
        all->count += nulls == MILL_NULLS_KEPT || !is_null(&all->items[all->order[i]]);
    }
    return all->count == count || nulls == MILL_NULLS_DROPPED;
}

static bool add_value(struct buffer *b, struct slice value, uint32_t depth, uint32_t nulls);

static bool add_object(struct buffer *b, struct slice text, uint32_t depth, uint32_t nulls)
{
    struct members all;
    uint8_t before = '{';
    if (depth > DEPTH_MAX || !read_members(text, &all) || !drop_nulls(&all, nulls)) {
        return false;
    }
    for (uint32_t i = 0; i < all.count; i++) {
        const struct member *m = &all.items[all.order[i]];
        (void)!buffer_append_byte(b, before);
        before = ',';
        if (m->is_plain && m->value.data == m->name.data + m->name.size + 2) { /* no blanks */
            (void)!buffer_append(b, m->name.data - 1, m->name.size + 3 + m->value.size);
            continue;
        }
        (void)!buffer_append(b, m->name.data - 1, m->name.size + 2);
        (void)!buffer_append_byte(b, ':');
        if (m->is_plain) {
            (void)!buffer_append(b, m->value.data, m->value.size);
        } else if (!add_value(b, m->value, depth + 1, nulls)) {
            return false;
        }
    }
    json_add_text(b, before == '{' ? "{}" : "}");
    return true;
}

static bool add_list(struct buffer *b, struct slice text, uint32_t depth, uint32_t nulls)
{
    const char *end = text.data + text.size - 1;
    const char *at = json_skip_blanks(text.data + 1, end);
    char before = '[';
    while (at < end && depth <= DEPTH_MAX) {
        mill_json_raw(b, &before, 1);
        before = ',';
        if (!add_value(b, take_element(&at, end), depth + 1, nulls)) {
            return false;
        }
    }
    json_add_text(b, before == '[' ? "[]" : "]");
    return depth <= DEPTH_MAX;
}

bool json_sorted_add_string(struct buffer *b, struct slice value)
{
    if (memchr(value.data, '\\', value.size) == NULL) {
        mill_json_raw(b, value.data, value.size);
        return true;
    }
    size_t written_max = 6 * value.size; /* by mill_json_string */
    if (buffer_reserve(b, written_max + value.size) != 0) {
        return true; /* the buffer has failed */
    }
    char *text = b->data + b->size + written_max;
    size_t size = json_unescape(value.data + 1, value.size - 2, text);
    if (size != SIZE_MAX) {
        mill_json_string(b, text, size);
    }
    return size != SIZE_MAX;
}

static bool add_value(struct buffer *b, struct slice value, uint32_t depth, uint32_t nulls)
{
    const char *end = value.data + value.size;
    switch (value.size == 0 ? '\0' : value.data[0]) {
    case '{':
        return add_object(b, value, depth, nulls);
    case '[':
        return add_list(b, value, depth, nulls);
    case '"':
        return json_sorted_add_string(b, value);
    default:
        break;
    }
    if (skip_whole_number(value.data, end) == end || skip_word(value.data, end) == end) {
        mill_json_raw(b, value.data, value.size);
        return true;
    }
    struct mill_cell cell = json_number_cell(value);
    if (cell.kind != MILL_BAD) {
        mill_json_raw(b, value.data, value.size);
    }
    return cell.kind != MILL_BAD;
}

/* --- packing --- */

static bool pack_value(struct buffer *b, struct slice value, uint32_t depth, uint32_t nulls);

static bool pack_object(struct buffer *b, struct slice text, uint32_t depth, uint32_t nulls)
{
    struct members all;
    if (depth > DEPTH_MAX || !read_members(text, &all) || !drop_nulls(&all, nulls)) {
        return false;
    }
    mill_pack_map(b, all.count);
    bool is_packed = true;
    for (uint32_t i = 0; i < all.count && is_packed; i++) {
        const struct member *m = &all.items[all.order[i]];
        mill_pack_string(b, m->name.data, m->name.size);
        if (is_null(m)) {
            mill_pack_unseen_null(b);
        } else if (m->is_plain && m->value.data[0] == '"') {
            mill_pack_string(b, m->value.data + 1, m->value.size - 2);
        } else {
            is_packed = pack_value(b, m->value, depth + 1, nulls);
        }
    }
    return is_packed;
}

static bool pack_list(struct buffer *b, struct slice text, uint32_t depth, uint32_t nulls)
{
    const char *end = text.data + text.size - 1;
    const char *first = json_skip_blanks(text.data + 1, end);
    uint32_t count = 0;
    for (const char *at = first; at < end; count++) {
        (void)take_element(&at, end);
    }
    mill_pack_array(b, count);
    bool is_packed = depth <= DEPTH_MAX;
    for (const char *at = first; at < end && is_packed;) {
        is_packed = pack_value(b, take_element(&at, end), depth + 1, nulls);
    }
    return is_packed;
}

static bool pack_string(struct buffer *b, struct slice value)
{
    size_t size = value.size - 2;
    const char *text = value.data + 1;
    if (memchr(text, '\\', size) != NULL) {
        size_t packed_max = size + 5; /* with the head */
        if (buffer_reserve(b, packed_max + size) != 0) {
            return true; /* the buffer has failed */
        }
        char *plain = b->data + b->size + packed_max;
        size = json_unescape(text, size, plain);
        text = plain;
    }
    if (size != SIZE_MAX) {
        mill_pack_string(b, text, size);
    }
    return size != SIZE_MAX;
}

static bool pack_value(struct buffer *b, struct slice value, uint32_t depth, uint32_t nulls)
{
    char first = value.size == 0 ? '\0' : value.data[0];
    if (json_is_marked(value.data)) {
        struct mill_decimal d;
        bool is_decimal = decimal_parse(value, &d);
        if (is_decimal) {
            mill_pack_decimal(b, &d);
        }
        return is_decimal;
    }
    if (first == '{' || first == '[') {
        return (first == '{' ? pack_object : pack_list)(b, value, depth, nulls);
    }
    if (first == '"') {
        return value.size > 1 && pack_string(b, value);
    }
    struct mill_cell cell = json_plain_cell(value);
    if (cell.kind == MILL_EMPTY) {
        mill_pack_nil(b);
        return true;
    }
    return (cell.known != 0 && mill_pack_spelled(b, cell.num, value.data, value.size)) ||
           cell_add_msgpack(&cell, b);
}

bool json_sorted_pack_scalar(struct buffer *b, struct slice value)
{
    return pack_value(b, value, 1, MILL_NULLS_KEPT);
}

/* --- whole records --- */

typedef bool (*write_fn)(struct buffer *b, struct slice text, uint32_t depth, uint32_t nulls);

/* One side of a join's pairs is often the same record many times in a row. So a thread remembers
 * its last two records, and what was written for them. */
struct written {
    write_fn how;
    uint32_t depth;
    uint32_t nulls;
    size_t text_size;
    size_t size;
    char bytes[REMEMBERED_MAX]; /* the text, then what was written */
};

static _Thread_local struct written last_two[2];
static _Thread_local uint32_t newest;

static bool write_record(struct buffer *b, struct slice text, uint32_t depth, uint32_t nulls,
                         write_fn how)
{
    for (uint32_t i = 0; i < 2; i++) {
        const struct written *w = &last_two[i];
        if (w->how == how && w->depth == depth && w->nulls == nulls &&
            slice_equal((struct slice){w->bytes, w->text_size}, text)) {
            newest = i;
            (void)!buffer_append(b, w->bytes + w->text_size, w->size);
            return true;
        }
    }
    size_t before = b->size;
    if (!how(b, json_trim(text), depth, nulls)) {
        b->size = before;
        return false;
    }
    if (!b->failed && text.size + b->size - before <= REMEMBERED_MAX) {
        newest = 1 - newest;
        struct written *w = &last_two[newest];
        w->how = how;
        w->depth = depth;
        w->nulls = nulls;
        w->text_size = text.size;
        w->size = b->size - before;
        memcpy(mempcpy(w->bytes, text.data, text.size), b->data + before, w->size);
    }
    return true;
}

bool mill_json_sorted(struct buffer *b, const char *text, size_t size, uint32_t depth,
                      uint32_t nulls)
{
    return write_record(b, (struct slice){text, size}, depth, nulls, add_object);
}

bool mill_json_pack(struct buffer *b, const char *text, size_t size, uint32_t depth, uint32_t nulls)
{
    return write_record(b, (struct slice){text, size}, depth, nulls, pack_object);
}
