/*
 * Reads and changes a table while it is msgpack. Its names are unique and sorted. The functions are
 * in base/members_ffi.h. Pure.
 */
#include "base/ffi.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/msgpack.h"
#include "pipeline/data/msgpack_short.h"

#define MAP_HEAD_BYTES_MAX 5

/* The members of a map, one after the other. */
struct members {
    struct slice bytes;
    size_t at;
    uint32_t left;
    bool has_failed;    /* the bytes are not a map, or a name is not a string */
    struct slice whole; /* the current member; empty at the end */
    struct slice name;
    struct slice value;
};

static inline struct members members_of(struct slice bytes)
{
    struct members m = {.bytes = bytes, .at = 1};
    m.left = bytes.size > 0 ? (uint8_t)bytes.data[0] - MSGPACK_SHORT_MAP : UINT32_MAX;
    if (m.left > MSGPACK_SHORT_MAP_MAX) {
        uint32_t count = 0; /* m's address does not escape, so m can stay in registers */
        m.at = msgpack_map_header(bytes.data, bytes.size, &count);
        m.left = count;
    }
    m.has_failed = m.at == 0;
    return m;
}

/* As msgpack_next, without a call for a short form. */
static inline struct slice next_value(struct slice bytes, size_t *at)
{
    size_t from = *at;
    size_t size = msgpack_short_size(bytes, from);
    if (size > 0) {
        *at += size;
        return (struct slice){bytes.data + from, size};
    }
    struct slice value = msgpack_next(bytes, &from); /* the caller's `at` stays in a register */
    *at = from;
    return value;
}

/* @return data is NULL if the next value is not a string */
static inline struct slice next_string(struct slice bytes, size_t *at)
{
    size_t size = *at < bytes.size ? (uint8_t)bytes.data[*at] - MSGPACK_SHORT_STRING : UINT32_MAX;
    if (size <= MSGPACK_SHORT_STRING_MAX && size < bytes.size - *at) {
        *at += 1 + size;
        return (struct slice){bytes.data + *at - size, size};
    }
    struct mill_cell cell = cell_of_msgpack(next_value(bytes, at));
    return cell.kind == MILL_STRING ? (struct slice){cell.ptr, cell.len} : (struct slice){NULL, 0};
}

__attribute__((always_inline)) static inline bool next_member(struct members *m)
{
    size_t from = m->at;
    m->whole.size = 0;
    if (m->has_failed || m->left == 0) {
        return false;
    }
    m->left--;
    m->name = next_string(m->bytes, &m->at);
    m->value = next_value(m->bytes, &m->at);
    m->has_failed = m->name.data == NULL || m->value.size == 0;
    m->whole = (struct slice){m->bytes.data + from, m->has_failed ? 0 : m->at - from};
    return !m->has_failed;
}

/* Names are short, and most differ in their first byte. */
static inline int compare_names(struct slice a, struct slice b)
{
    for (size_t i = 0; i < a.size && i < b.size; i++) {
        if (a.data[i] != b.data[i]) {
            return (uint8_t)a.data[i] - (uint8_t)b.data[i];
        }
    }
    return (a.size > b.size) - (a.size < b.size);
}

bool mill_packed_find(struct mill_cell *value, const char *bytes, size_t size, const char *name,
                      size_t name_size)
{
    struct members m = members_of((struct slice){bytes, size});
    while (next_member(&m)) {
        if (m.name.size == name_size &&
            compare_names(m.name, (struct slice){name, name_size}) == 0) {
            *value = cell_of_scalar(m.value);
            if ((uint8_t)m.value.data[0] == MSGPACK_NIL || cell_is_near(value)) {
                *value = cell_bytes(MILL_PACKED, m.value);
            }
            return true;
        }
    }
    *value = (struct mill_cell){.kind = MILL_EMPTY};
    return !m.has_failed;
}

/* Put the header of a map before its members, which come after one free byte. */
static void add_header(struct buffer *b, uint32_t count)
{
    if (count <= MSGPACK_SHORT_MAP_MAX) {
        b->data[0] = (char)(MSGPACK_SHORT_MAP + count);
        return;
    }
    size_t end = b->size;
    char head[MAP_HEAD_BYTES_MAX];
    mill_pack_map(b, count);
    if (!b->failed) {
        size_t size = b->size - end;
        memcpy(head, b->data + end, size);
        memmove(b->data + size, b->data + 1, end - 1);
        memcpy(b->data, head, size);
        b->size--;
    }
}

bool mill_packed_with(struct buffer *b, const struct buffer *record, const struct buffer *fields)
{
    struct members own = members_of(buffer_slice(record));
    struct members set = members_of(buffer_slice(fields));
    uint32_t count = 0;
    buffer_clear(b);
    (void)!buffer_append_byte(b, 0);
    next_member(&own);
    next_member(&set);
    while (own.whole.size > 0 || set.whole.size > 0) {
        int order = own.whole.size == 0   ? 1
                    : set.whole.size == 0 ? -1
                                          : compare_names(own.name, set.name);
        if (order < 0 || (uint8_t)set.value.data[0] != MSGPACK_NIL) {
            struct slice member = order < 0 ? own.whole : set.whole;
            (void)!buffer_append(b, member.data, member.size);
            count++;
        }
        if (order <= 0) {
            next_member(&own);
        }
        if (order >= 0) {
            next_member(&set);
        }
    }
    if (own.has_failed || set.has_failed || count == 0 || b->failed) {
        return false;
    }
    add_header(b, count);
    return !b->failed && !record->failed && !fields->failed;
}

bool mill_packed_key(struct buffer *key, const struct buffer *map, const char *names, size_t size)
{
    uint32_t count = 0;
    size_t at = msgpack_array_header(names, size, &count);
    bool is_list = at > 0;
    bool is_key = true;
    buffer_clear(key);
    if (is_list) {
        mill_key_array_begin(key);
    }
    while (is_key && at < size) {
        struct slice name = next_string((struct slice){names, size}, &at);
        struct mill_cell field;
        is_key = name.data != NULL &&
                 mill_packed_find(&field, map->data, map->size, name.data, name.size);
        if (is_key && field.kind == MILL_STRING) {
            (is_list ? mill_key_element_string : mill_key_string)(key, field.ptr, field.len);
        } else {
            is_key = is_key && field.kind == MILL_NUMBER && mill_key_number(key, field.num);
        }
    }
    if (is_list) {
        mill_key_array_end(key);
    }
    return is_key && !key->failed;
}
