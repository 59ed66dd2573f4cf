#include "pipeline/format/letters/letter.h"

#include <string.h>

#include "base/hash.h"
#include "base/limits.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/json/json.h"
#include "pipeline/data/json/json_check.h"
#include "pipeline/data/json/json_read.h"

static struct slice bytes_of(struct slice json, struct arena *arena)
{
    struct mill_cell cell = json.size == 0 ? cell_number(0) : json_cell(json, arena);
    if (cell.kind != MILL_STRING) {
        return (struct slice){NULL, 0};
    }
    return (struct slice){cell.len == 0 ? "" : cell.ptr, cell.len};
}

static const char *text_of(struct slice json, struct arena *arena)
{
    struct slice bytes = bytes_of(json, arena);
    return bytes.data == NULL ? NULL : arena_string(arena, bytes.data, bytes.size);
}

static struct slice decode(struct slice json, struct arena *arena)
{
    struct slice text = bytes_of(json, arena);
    if (text.data == NULL) {
        return text;
    }
    uint8_t *bytes = arena_alloc(arena, text.size + 1);
    size_t size = json_read_base64(text.data, text.size, bytes);
    return size == SIZE_MAX ? (struct slice){NULL, 0} : (struct slice){(char *)bytes, size};
}

static uint64_t number_of(struct slice json, struct arena *arena)
{
    struct mill_cell cell = json.size == 0 ? cell_number(0) : json_cell(json, arena);
    bool is_count = cell.kind == MILL_NUMBER && cell.num >= 0 && cell.num < 0x1p63;
    return is_count ? (uint64_t)cell.num : 0;
}

static uint32_t read_numbers(struct slice list, struct arena *arena, uint32_t *numbers)
{
    struct mill_cursor c;
    struct json_item item;
    uint32_t count = 0;
    bool is_list = list.size > 0 && mill_json_begin(&c, list.data, list.size);
    while (is_list && count < LETTER_DEPTH_MAX && json_next_item(&c, &item)) {
        numbers[count++] = (uint32_t)number_of(item.value, arena);
    }
    return count;
}

static void read_route(struct slice object, struct arena *arena, struct letter *l)
{
    uint32_t branch[LETTER_DEPTH_MAX] = {0};
    struct slice place = json_member_text(object, "place");
    (void)read_numbers(json_member_text(object, "branch"), arena, branch);
    l->has_route = true;
    l->id = text_of(json_member_text(object, "id"), arena);
    l->to = text_of(json_member_text(object, "to"), arena);
    l->from = text_of(json_member_text(object, "from"), arena);
    l->after = text_of(json_member_text(object, "after"), arena);
    l->others = text_of(json_member_text(object, "others"), arena);
    l->twins = (uint32_t)number_of(json_member_text(object, "twins"), arena);
    l->branch = branch[0];
    l->branches = branch[1];
    l->has_place = place.size > 0;
    l->place = (double)number_of(place, arena);
    l->is_cut = json_member_text(object, "cut").size > 0;
    l->is_again = json_member_text(object, "again").size > 0;
    l->header = decode(json_member_text(object, "header"), arena);
    l->message = decode(json_member_text(object, "message"), arena);
    l->input = decode(json_member_text(object, "input"), arena);
}

static void read_member(const struct json_item *m, struct arena *arena, struct letter *l)
{
    struct slice name = {m->name.data + 1, m->name.size - 2};
    if (slice_is(name, "operator")) {
        l->label = text_of(m->value, arena);
    } else if (slice_is(name, "retry")) {
        read_route(m->value, arena, l);
    } else if (slice_is(name, "reason")) {
        l->reason = text_of(m->value, arena);
    } else if (slice_is(name, "element")) {
        l->depth = read_numbers(m->value, arena, l->element);
    } else if (slice_is(name, "source")) {
        l->source = text_of(m->value, arena);
    } else if (slice_is(name, "partition")) {
        l->partition = text_of(m->value, arena);
    } else if (slice_is(name, "offset")) {
        l->offset = number_of(m->value, arena);
    } else if (slice_is(name, "ordinal")) {
        l->has_ordinal = true;
        l->ordinal = (uint32_t)number_of(m->value, arena);
    } else if (slice_is(name, "record")) {
        l->record_json = m->value;
        l->record = bytes_of(m->value, arena);
    } else if (slice_is(name, "record_base64")) {
        l->record_json = m->value;
        l->record = decode(m->value, arena);
    } else if (slice_is(name, "row") || slice_is(name, "pair")) {
        l->row = m->value;
        l->is_pair = slice_is(name, "pair");
    } else if (slice_is(name, "row_text") || slice_is(name, "pair_text")) {
        l->row = bytes_of(m->value, arena);
        l->is_pair = slice_is(name, "pair_text");
    } else if (slice_is(name, "output")) {
        l->output = text_of(m->value, arena);
    } else if (slice_is(name, "partition_by")) {
        l->partition_by = text_of(m->value, arena);
    } else if (slice_is(name, "folder")) {
        l->folder = bytes_of(m->value, arena);
    }
    l->request = slice_is(name, "request") ? m->value : l->request;
    l->key = slice_is(name, "key") ? m->value : l->key;
    l->values = slice_is(name, "values") ? m->value : l->values;
    l->lacks_values = l->lacks_values || slice_is(name, "values_left_out");
    l->has_traceback = l->has_traceback || slice_is(name, "traceback");
}

bool letter_read(struct slice line, struct arena *arena, struct letter *l)
{
    struct mill_cursor c;
    struct json_item item;
    size_t at = 0;
    *l = (struct letter){.line = line};
    if (line.size == 0 || line.data[0] != '{' || json_check(line, &at) != NULL ||
        !mill_json_begin(&c, line.data, line.size)) {
        return false;
    }
    while (json_next_item(&c, &item)) {
        read_member(&item, arena, l);
    }
    return l->label != NULL && l->reason != NULL;
}

bool letter_has_row(struct slice line)
{
    static const char name[] = "\"output\"";
    if (line.size == 0 || memmem(line.data, line.size, name, sizeof name - 1) == NULL) {
        return false;
    }
    OWNED_ARENA arena = {0};
    struct letter l;
    return letter_read(line, &arena, &l) && l.row.data != NULL;
}

static uint64_t hash_slice(struct slice s)
{
    return s.size == 0 ? 0 : hash_bytes(s.data, s.size);
}

uint64_t letter_record_hash(const struct letter *l)
{
    const char *partition = l->partition == NULL ? "" : l->partition;
    uint64_t fields[] = {
        hash_slice(slice_of(partition)),
        l->offset,
        l->ordinal,
        hash_slice(l->record_json),
        hash_slice(l->key),
        hash_slice(l->input.data != NULL ? l->input : l->values),
        hash_bytes(l->element, sizeof l->element),
        (uint64_t)l->place,
    };
    return hash_bytes(fields, sizeof fields);
}

static bool pack_value(struct slice json, uint32_t depth, struct arena *arena, struct buffer *into)
{
    struct mill_cursor c;
    struct json_item item;
    if (json.data[0] != '{' && json.data[0] != '[') {
        struct mill_cell cell = json_cell(json, arena);
        if (!cell_add_msgpack(&cell, into)) {
            mill_pack_nil(into);
        }
        return true;
    }
    bool is_object = json.data[0] == '{';
    bool fits = depth < LIMIT_VALUE_DEPTH_MAX && mill_json_begin(&c, json.data, json.size);
    (is_object ? mill_pack_map : mill_pack_array)(into, json_count(json));
    while (fits && json_next_item(&c, &item)) {
        fits = (!is_object || pack_value(item.name, depth, arena, into)) &&
               pack_value(item.value, depth + 1, arena, into);
    }
    return fits;
}

bool letter_pack_json(struct slice json, struct arena *arena, struct buffer *into)
{
    return json.size > 0 && pack_value(json, 0, arena, into) && !into->failed;
}

bool letter_next_line(struct slice *text, struct slice *line)
{
    if (text->size == 0) {
        return false;
    }
    const char *end = memchr(text->data, '\n', text->size);
    *line = (struct slice){text->data, end == NULL ? text->size : (size_t)(end - text->data)};
    size_t used = line->size + (end != NULL);
    *text = slice_after(*text, used);
    return true;
}
