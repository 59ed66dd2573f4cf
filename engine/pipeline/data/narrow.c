#include "pipeline/data/narrow.h"

#include "pipeline/data/cell.h"
#include "pipeline/data/json/json_read.h"
#include "pipeline/data/msgpack.h"

#define NEED_OF_SECOND  255
#define NEED_HEAD_BYTES 3

/* The fields that are needed of one object. */
struct needed_fields {
    const uint8_t *first;
    uint32_t count;
    uint64_t missing; /* a bit for each that was not found yet */
};

static bool needs_fields(struct slice need)
{
    return need.size > 0 && (uint8_t)need.data[0] != NEED_OF_SECOND;
}

static struct needed_fields fields_of_need(struct slice need)
{
    const uint8_t *bytes = (const uint8_t *)need.data;
    return (struct needed_fields){bytes + 1, bytes[0], ((uint64_t)1 << bytes[0]) - 1};
}

/* @return the need of a member; data NULL: it is dropped */
static struct slice need_of_member(struct needed_fields *f, struct slice name)
{
    const uint8_t *at = f->first;
    for (uint32_t i = 0; i < f->count; i++) {
        const uint8_t *inner = at + NEED_HEAD_BYTES + at[0];
        size_t size = (size_t)at[1] << 8 | at[2];
        if (at[0] == name.size && memcmp(at + NEED_HEAD_BYTES, name.data, name.size) == 0) {
            f->missing &= ~((uint64_t)1 << i);
            return (struct slice){(const char *)inner, size};
        }
        at = inner + size;
    }
    return (struct slice){NULL, 0};
}

/* --- JSON --- */

static void narrow_json(struct buffer *into, struct slice text, struct slice need);

/* @return false: the object stays whole */
static bool narrow_object(struct buffer *into, struct slice text, struct needed_fields f)
{
    struct mill_cursor c;
    bool has_escapes = memchr(text.data, '\\', text.size) != NULL;
    (void)mill_json_begin(&c, text.data, text.size);
    (void)!buffer_append_byte(into, '{');
    size_t start = into->size;
    for (struct json_item m; f.count > 0 && json_next_item(&c, &m);) {
        if (m.name.size < 2 || (has_escapes && memchr(m.name.data, '\\', m.name.size) != NULL)) {
            return false;
        }
        struct slice need = need_of_member(&f, (struct slice){m.name.data + 1, m.name.size - 2});
        if (need.data == NULL) {
            continue;
        }
        if (slice_is(m.value, "null")) {
            return false;
        }
        if (into->size > start) {
            (void)!buffer_append_byte(into, ',');
        }
        /* The blanks before a value may mark it as a decimal. */
        (void)!buffer_append(into, m.name.data, (size_t)(m.value.data - m.name.data));
        narrow_json(into, m.value, need);
    }
    (void)!buffer_append_byte(into, '}');
    return f.missing == 0;
}

static void narrow_json(struct buffer *into, struct slice text, struct slice need)
{
    size_t start = into->size;
    bool is_object = text.size > 0 && text.data[0] == '{';
    if (!is_object || !needs_fields(need) || !narrow_object(into, text, fields_of_need(need))) {
        into->size = start;
        (void)!buffer_append(into, text.data, text.size);
    }
}

/* --- msgpack --- */

/* @return false: it is no map, or stays whole */
static bool narrow_map(struct buffer *into, struct slice map, struct needed_fields f,
                       struct buffer *scratch)
{
    uint32_t count = 0;
    uint32_t kept = 0;
    size_t at = msgpack_map_header(map.data, map.size, &count);
    if (at == 0 || count < f.count) {
        return false;
    }
    mill_pack_map(into, f.count);
    for (uint32_t i = 0; i < count; i++) {
        struct slice packed_name = msgpack_next(map, &at);
        struct slice value = msgpack_next(map, &at);
        struct mill_cell name = cell_of_msgpack(packed_name);
        if (value.size == 0 || name.kind != MILL_STRING) {
            return false;
        }
        struct slice need = need_of_member(&f, (struct slice){name.ptr, name.len});
        if (need.data != NULL) {
            if (cell_of_scalar(value).kind == MILL_EMPTY) {
                return false;
            }
            (void)!buffer_append(into, packed_name.data, packed_name.size);
            narrow_packed(into, value, need, scratch);
            kept++;
        }
    }
    return f.missing == 0 && kept == f.count;
}

/* @return false: the value stays whole */
static bool narrow_parts(struct buffer *into, struct slice value, struct slice need,
                         struct buffer *scratch)
{
    if (!needs_fields(need)) {
        uint32_t count = 0;
        size_t at = msgpack_array_header(value.data, value.size, &count);
        if (at == 0 || count != 2 || msgpack_next(value, &at).size == 0) {
            return false;
        }
        (void)!buffer_append(into, value.data, at);
        narrow_packed(into, (struct slice){value.data + at, value.size - at},
                      (struct slice){need.data + 1, need.size - 1}, scratch);
        return true;
    }
    struct slice text = msgpack_record(value);
    if (text.data == NULL) {
        return narrow_map(into, value, fields_of_need(need), scratch);
    }
    buffer_clear(scratch);
    narrow_json(scratch, text, need);
    mill_pack_record(into, scratch->data, scratch->size);
    return !scratch->failed;
}

void narrow_packed(struct buffer *into, struct slice value, struct slice need,
                   struct buffer *scratch)
{
    size_t start = into->size;
    if (need.size == 0 || !narrow_parts(into, value, need, scratch)) {
        into->size = start;
        (void)!buffer_append(into, value.data, value.size);
    }
}

/* --- comparing needs --- */

bool narrow_covers(struct slice kept, struct slice need)
{
    if (kept.size == 0 || need.size == 0) {
        return kept.size == 0;
    }
    if (!needs_fields(kept) || !needs_fields(need)) {
        return need.data[0] == 0 || (kept.data[0] == need.data[0] &&
                                     narrow_covers(slice_after(kept, 1), slice_after(need, 1)));
    }
    struct needed_fields f = fields_of_need(need);
    struct reader in = reader_of(slice_after(kept, 1));
    while (reader_left(&in) > 0) {
        uint8_t name_size = reader_u8(&in);
        uint16_t size = reader_u16(&in);
        struct slice name = reader_bytes(&in, name_size);
        struct slice inner = reader_bytes(&in, size);
        if (in.failed) {
            return false;
        }
        struct slice wanted = need_of_member(&f, name);
        if (wanted.data != NULL && !narrow_covers(inner, wanted)) {
            return false;
        }
    }
    return f.missing == 0;
}
