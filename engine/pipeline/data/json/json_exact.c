#include "pipeline/data/json/json_exact.h"

#include <math.h>
#include <stdlib.h>

#include "base/memory.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/decimal.h"
#include "pipeline/data/json/json.h"
#include "pipeline/data/json/json_check.h"
#include "pipeline/data/json/json_decimals.h"
#include "pipeline/data/json/json_read.h"
#include "pipeline/data/msgpack.h"
#include "pipeline/data/msgpack_short.h"
#include "pipeline/data/utf8.h"

#define NUMBER_BYTES 64

static bool is_tag(struct slice name, bool is_whole)
{
    return slice_is(name, "$bytes") || slice_is(name, "$number") || slice_is(name, "$map") ||
           slice_is(name, "$decimal") ||
           (is_whole && (slice_is(name, "$record") || slice_is(name, "$null")));
}

/* --- writing --- */

static void write_string(struct slice s, struct buffer *into)
{
    if (utf8_is_valid(s.data, s.size)) {
        mill_json_string(into, s.data, s.size);
        return;
    }
    json_add_text(into, "{\"$bytes\":");
    json_add_base64(into, s.data, s.size);
    json_add_text(into, "}");
}

/* The record's source may not have checked the whole text. */
static void write_record(struct slice text, struct buffer *into)
{
    OWNED_BUFFER table = {.max = into->max};
    size_t at = 0;
    if (json_check(text, &at) == NULL && json_exact_read(text, true, &table) == NULL &&
        !table.failed) {
        json_exact_write(buffer_slice(&table), into);
    } else {
        write_string(text, into);
    }
}

static void write_whole_record(struct slice text, struct buffer *into)
{
    OWNED_BUFFER places = {.max = into->max};
    json_add_text(into, "{\"$record\":[");
    json_split_marks(text, into, &places);
    (void)!buffer_append(into, places.data, places.size);
    json_add_text(into, "]}");
}

enum form { FORM_SHOWN, FORM_WHOLE, FORM_WHOLE_MEMBER };

static void write_scalar(struct slice scalar, enum form form, struct buffer *into)
{
    struct mill_cell cell = cell_of_scalar(scalar);
    if (form == FORM_WHOLE_MEMBER && (uint8_t)scalar.data[0] == MSGPACK_NIL) {
        json_add_text(into, "{\"$null\":true}");
    } else if (form != FORM_SHOWN && cell.kind == MILL_RECORD) {
        write_whole_record(cell_slice(&cell), into);
    } else if (cell.known != 0) {
        struct slice text = msgpack_spelling(scalar, &cell.num);
        bool is_decimal = (cell.known & MILL_IS_DECIMAL) != 0;
        json_add_text(into, is_decimal ? "{\"$decimal\":\"" : "");
        mill_json_raw(into, text.data, text.size);
        json_add_text(into, is_decimal ? "\"}" : "");
    } else if (cell.kind == MILL_STRING) {
        write_string(cell_slice(&cell), into);
    } else if (cell.kind == MILL_RECORD) {
        write_record(cell_slice(&cell), into);
    } else if (cell.kind == MILL_NUMBER && !isfinite(cell.num)) {
        const char *name = cell.num > 0 ? "inf" : "-inf";
        (void)!buffer_printf(into, "{\"$number\":\"%s\"}", isnan(cell.num) ? "nan" : name);
    } else {
        cell_add_json(&cell, into);
    }
}

static void skip(struct slice bytes, size_t *at)
{
    for (uint64_t left = 1; left > 0; left--) {
        struct msgpack_item item = msgpack_step(bytes, at);
        left += item.scalar.data != NULL ? 0 : (uint64_t)item.count << item.is_map;
    }
}

static bool is_object(struct slice bytes, size_t at, uint32_t count, bool is_whole)
{
    for (uint32_t i = 0; i < count; i++) {
        struct mill_cell name = cell_of_msgpack(msgpack_step(bytes, &at).scalar);
        if (name.kind != MILL_STRING || !utf8_is_valid(name.ptr, name.len) ||
            (count == 1 && is_tag(cell_slice(&name), is_whole))) {
            return false;
        }
        skip(bytes, &at);
    }
    return true;
}

static void write_value(struct slice bytes, size_t *at, enum form form, struct buffer *into)
{
    struct msgpack_item item = msgpack_step(bytes, at);
    if (item.scalar.data != NULL) {
        write_scalar(item.scalar, form, into);
        return;
    }
    form = form == FORM_SHOWN ? form : item.is_map ? FORM_WHOLE_MEMBER : FORM_WHOLE;
    bool has_pairs = item.is_map && !is_object(bytes, *at, item.count, form != FORM_SHOWN);
    const char *begin = item.is_map ? "{" : "[";
    const char *end = item.is_map ? "}" : "]";
    json_add_text(into, has_pairs ? "{\"$map\":[[" : begin);
    for (uint32_t i = 0; i < item.count; i++) {
        if (i > 0) {
            json_add_text(into, has_pairs ? "],[" : ",");
        }
        if (item.is_map) {
            write_value(bytes, at, form, into);
            json_add_text(into, has_pairs ? "," : ":");
        }
        write_value(bytes, at, form, into);
    }
    json_add_text(into, has_pairs ? "]]}" : end);
}

void json_exact_write(struct slice value, struct buffer *into)
{
    size_t at = 0;
    write_value(value, &at, FORM_SHOWN, into);
}

void json_exact_write_whole(struct slice value, struct buffer *into)
{
    size_t at = 0;
    write_value(value, &at, FORM_WHOLE, into);
}

/* --- reading --- */

struct reading {
    struct arena arena;
    bool keeps_texts;
    bool is_whole;
    struct buffer *into;
};

static const char *read_value(struct reading *r, struct slice text, bool is_inside);

static const char *read_member(struct reading *r, struct slice text)
{
    if (r->is_whole && slice_is(text, "null")) {
        mill_pack_unseen_null(r->into);
        return NULL;
    }
    return read_value(r, text, true);
}

/* @return lives in the arena */
static struct json_item *items_of(struct reading *r, struct slice text, uint32_t *count)
{
    struct mill_cursor c;
    *count = json_count(text);
    struct json_item *items = arena_alloc(&r->arena, (*count + 1) * sizeof *items);
    (void)mill_json_begin(&c, text.data, text.size);
    for (uint32_t i = 0; i < *count; i++) {
        (void)json_next_item(&c, &items[i]);
    }
    return items;
}

static const char *read_pairs(struct reading *r, struct slice text)
{
    static const char form[] = "$map must be a list of [name, value]";
    uint32_t count = 0;
    if (text.data[0] != '[') {
        return form;
    }
    const struct json_item *pairs = items_of(r, text, &count);
    const char *wrong = NULL;
    mill_pack_map(r->into, count);
    for (uint32_t i = 0; i < count && wrong == NULL; i++) {
        uint32_t size = 0;
        const struct json_item *pair =
            pairs[i].value.data[0] == '[' ? items_of(r, pairs[i].value, &size) : NULL;
        if (size != 2) {
            return form;
        }
        size_t begin = r->into->size;
        wrong = read_value(r, pair[0].value, false);
        if (wrong == NULL && !r->into->failed) {
            struct slice packed = {r->into->data + begin, r->into->size - begin};
            struct mill_cell name = cell_of_scalar(packed);
            bool is_name = name.kind != MILL_EMPTY && name.kind != MILL_PACKED &&
                           !(name.kind == MILL_NUMBER && isnan(name.num));
            wrong = is_name ? NULL : "a name in $map must be a string, a number, true or false";
        }
        wrong = wrong == NULL ? read_member(r, pair[1].value) : wrong;
    }
    return wrong;
}

static bool read_decimal(struct reading *r, struct slice text)
{
    struct mill_decimal d;
    bool is_decimal = decimal_parse(text, &d);
    if (is_decimal) {
        mill_pack_decimal(r->into, &d);
    }
    return is_decimal;
}

static const char *read_record(struct reading *r, struct slice text)
{
    struct mill_cursor c;
    struct json_item first;
    bool has_record = text.data[0] == '[' && mill_json_begin(&c, text.data, text.size) &&
                      json_next_item(&c, &first) && first.value.data[0] == '{';
    size_t room = (1 + JSON_DECIMAL_MARK_BYTES) * text.size;
    struct buffer marked = {.data = arena_alloc(&r->arena, room), .capacity = room, .max = room};
    size_t used = has_record ? (size_t)(first.value.data - text.data) + first.value.size : 0;
    if (!has_record || !json_join_marks(first.value, slice_after(text, used), &marked)) {
        return "$record must be a list of an object and the places of its decimals";
    }
    mill_pack_record(r->into, marked.data, marked.size);
    return NULL;
}

static const char *read_tagged(struct reading *r, const struct json_item *only)
{
    if (slice_is(only->name, "$record")) {
        return read_record(r, only->value);
    }
    if (slice_is(only->name, "$null")) {
        mill_pack_nil(r->into);
        return NULL;
    }
    if (slice_is(only->name, "$map")) {
        return read_pairs(r, only->value);
    }
    struct mill_cell cell = json_cell(only->value, &r->arena);
    struct slice text = cell.kind == MILL_STRING ? cell_slice(&cell) : (struct slice){"?", 1};
    if (slice_is(only->name, "$decimal")) {
        return read_decimal(r, text) ? NULL : "$decimal must be a string of up to 38 digits";
    }
    if (slice_is(only->name, "$number")) {
        double infinite = slice_is(text, "inf") ? (double)INFINITY : -(double)INFINITY;
        mill_pack_number(r->into, slice_is(text, "nan") ? (double)NAN : infinite);
        return slice_is(text, "nan") || slice_is(text, "inf") || slice_is(text, "-inf")
                   ? NULL
                   : "$number must be \"nan\", \"inf\" or \"-inf\"";
    }
    uint8_t *bytes = arena_alloc(&r->arena, text.size + 1);
    size_t size = json_read_base64(text.data, text.size, bytes);
    if (size == SIZE_MAX) {
        return "$bytes must be a string in base64";
    }
    mill_pack_string(r->into, (const char *)bytes, size);
    return NULL;
}

static int by_name(const void *left, const void *right)
{
    const struct json_item *a = left;
    const struct json_item *b = right;
    return slice_compare(a->name, b->name);
}

static const char *read_object(struct reading *r, struct slice text)
{
    uint32_t count = 0;
    struct json_item *members = items_of(r, text, &count);
    for (uint32_t i = 0; i < count; i++) {
        struct mill_cell name = json_cell(members[i].name, &r->arena);
        if (name.kind != MILL_STRING) {
            return "a name has a wrong escape";
        }
        members[i].name = cell_slice(&name);
    }
    if (count == 1 && is_tag(members[0].name, r->is_whole)) {
        return read_tagged(r, members);
    }
    qsort(members, count, sizeof *members, by_name);
    mill_pack_map(r->into, count);
    const char *wrong = NULL;
    for (uint32_t i = 0; i < count && wrong == NULL; i++) {
        mill_pack_string(r->into, members[i].name.data, members[i].name.size);
        wrong = i > 0 && by_name(&members[i - 1], &members[i]) == 0
                    ? "an object has a name twice"
                    : read_member(r, members[i].value);
    }
    return wrong;
}

static const char *read_list(struct reading *r, struct slice text)
{
    struct mill_cursor c;
    struct json_item item;
    const char *wrong = NULL;
    mill_pack_array(r->into, json_count(text));
    (void)mill_json_begin(&c, text.data, text.size);
    while (wrong == NULL && json_next_item(&c, &item)) {
        wrong = read_value(r, item.value, true);
    }
    return wrong;
}

static bool has_own_spelling(double number, struct slice text)
{
    char bytes[NUMBER_BYTES];
    struct buffer usual = {.data = bytes, .capacity = sizeof bytes, .max = sizeof bytes};
    return mill_json_number(&usual, number) && !slice_equal(buffer_slice(&usual), text);
}

static const char *read_value(struct reading *r, struct slice text, bool is_inside)
{
    if (text.data[0] == '{' || text.data[0] == '[') {
        return text.data[0] == '{' ? read_object(r, text) : read_list(r, text);
    }
    struct mill_cell cell = json_cell(text, &r->arena);
    if (cell.kind == MILL_BAD) {
        return text.data[0] == '"' ? "a string has a wrong escape" : "a number is too large";
    }
    if (is_inside && json_is_marked(text.data) && read_decimal(r, text)) {
        return NULL;
    }
    if (cell_is_near(&cell) || (cell.kind == MILL_NUMBER && r->keeps_texts && is_inside &&
                                has_own_spelling(cell.num, text))) {
        msgpack_add_spelled(r->into, cell.num, text);
    } else if (!cell_add_msgpack(&cell, r->into)) {
        mill_pack_nil(r->into);
    }
    return NULL;
}

const char *json_exact_read(struct slice text, bool keeps_texts, struct buffer *into)
{
    struct reading r = {.keeps_texts = keeps_texts, .into = into};
    const char *wrong = read_value(&r, json_trim(text), false);
    arena_deinit(&r.arena);
    return wrong;
}

const char *json_exact_read_whole(struct slice text, struct arena *scratch, struct buffer *into)
{
    struct reading r = {.arena = *scratch, .keeps_texts = true, .is_whole = true, .into = into};
    const char *wrong = read_value(&r, json_trim(text), false);
    *scratch = r.arena;
    arena_reset(scratch);
    return wrong;
}
