#include "pipeline/data/pack.h"

#include <math.h>
#include <msgpack.h>
#include <msgpack/unpack_define.h>
#include <string.h>

#include "base/limits.h"
#include "base/memory.h"
#include "pipeline/data/msgpack.h"

#define EXACT_INTEGER_MAX ((int64_t)1 << 53)
#define HEADER_BYTES_MAX  5

_Static_assert(LIMIT_VALUE_DEPTH_MAX <= MSGPACK_EMBED_STACK_SIZE,
               "the library would report a deep value as a failed allocation");

/* --- writing --- */

static int append(void *buffer, const char *bytes, size_t size)
{
    return buffer_append(buffer, bytes, size);
}

/* A packer has no state of its own, and the buffer remembers a failure. */
#define PACKER(b) (&(msgpack_packer){.data = (b), .callback = append})

void pack_map(struct buffer *b, uint32_t count)
{
    msgpack_pack_map(PACKER(b), count);
}

void pack_array(struct buffer *b, uint32_t count)
{
    msgpack_pack_array(PACKER(b), count);
}

static void put_header(struct buffer *b, size_t begin, bool is_map)
{
    char header[HEADER_BYTES_MAX];
    size_t end = b->size;
    uint32_t count = 0;
    for (size_t at = begin; at < end && !b->failed; count++) {
        b->failed = msgpack_next(buffer_slice(b), &at).size == 0;
    }
    (is_map ? pack_map : pack_array)(b, is_map ? count / 2 : count);
    if (!b->failed) {
        size_t size = b->size - end;
        memcpy(header, b->data + end, size);
        memmove(b->data + begin + size, b->data + begin, end - begin);
        memcpy(b->data + begin, header, size);
    }
}

void pack_array_from(struct buffer *b, size_t begin)
{
    put_header(b, begin, false);
}

void pack_map_from(struct buffer *b, size_t begin)
{
    put_header(b, begin, true);
}

void pack_nil(struct buffer *b)
{
    msgpack_pack_nil(PACKER(b));
}

void pack_boolean(struct buffer *b, bool value)
{
    (value ? msgpack_pack_true : msgpack_pack_false)(PACKER(b));
}

void pack_uint64(struct buffer *b, uint64_t value)
{
    msgpack_pack_uint64(PACKER(b), value);
}

void pack_double(struct buffer *b, double value)
{
    bool is_whole = fabs(value) <= (double)EXACT_INTEGER_MAX && value == trunc(value);
    if (is_whole && !(value == 0 && signbit(value))) {
        msgpack_pack_int64(PACKER(b), (int64_t)value);
    } else {
        msgpack_pack_double(PACKER(b), value);
    }
}

void pack_string(struct buffer *b, const char *text, size_t size)
{
    if (size > UINT32_MAX) { /* the library would cut the size */
        b->failed = true;
        return;
    }
    msgpack_pack_str_with_body(PACKER(b), text, size);
}

void pack_name(struct buffer *b, const char *name)
{
    pack_string(b, name, strlen(name));
}

void pack_text(struct buffer *b, const char *name, const char *text)
{
    pack_name(b, name);
    pack_name(b, text);
}

void pack_slice(struct buffer *b, const char *name, struct slice text)
{
    pack_name(b, name);
    pack_string(b, text.data, text.size);
}

void pack_flag(struct buffer *b, const char *name, bool flag)
{
    pack_name(b, name);
    pack_boolean(b, flag);
}

void pack_number(struct buffer *b, const char *name, double number)
{
    pack_name(b, name);
    pack_double(b, number);
}

void pack_copy(struct buffer *b, const char *name, struct slice value)
{
    pack_name(b, name);
    if (value.size == 0) {
        pack_nil(b);
    } else {
        (void)!buffer_append(b, value.data, value.size);
    }
}

/* --- reading --- */

#define OWNED_TREE __attribute__((cleanup(msgpack_unpacked_destroy))) msgpack_unpacked

/*
 * The library allocates for all values that a header claims, before it has seen them. After the
 * scan, there is at most one value for each byte.
 */
static bool unpack(struct slice bytes, msgpack_unpacked *tree)
{
    size_t size = 0;
    msgpack_unpacked_init(tree);
    if (bytes.size == 0 || msgpack_scan(bytes.data, bytes.size, &size) != 0) {
        return false;
    }
    msgpack_unpack_return rc = msgpack_unpack_next(tree, bytes.data, size, NULL);
    if (rc == MSGPACK_UNPACK_NOMEM_ERROR) {
        memory_end(size * sizeof(msgpack_object));
    }
    return rc == MSGPACK_UNPACK_SUCCESS;
}

/* @param value  out, if it is found. A string points into the map, so it outlives the tree; the
 * elements of an array or a map do not */
static bool find(struct slice map, const char *name, msgpack_object *value)
{
    OWNED_TREE tree;
    if (!unpack(map, &tree) || tree.data.type != MSGPACK_OBJECT_MAP) {
        return false;
    }
    for (uint32_t i = 0; i < tree.data.via.map.size; i++) {
        const msgpack_object_kv *member = &tree.data.via.map.ptr[i];
        if (member->key.type == MSGPACK_OBJECT_STR &&
            slice_is((struct slice){member->key.via.str.ptr, member->key.via.str.size}, name)) {
            *value = member->val;
            return true;
        }
    }
    return false;
}

bool pack_has(struct slice map, const char *name)
{
    msgpack_object value;
    return find(map, name, &value);
}

bool pack_is_true(struct slice map, const char *name)
{
    msgpack_object value;
    return find(map, name, &value) && value.type == MSGPACK_OBJECT_BOOLEAN && value.via.boolean;
}

struct slice pack_find_text(struct slice map, const char *name, const char *otherwise)
{
    msgpack_object value;
    if (find(map, name, &value) && value.type == MSGPACK_OBJECT_STR) {
        return (struct slice){value.via.str.ptr, value.via.str.size};
    }
    return (struct slice){otherwise, otherwise == NULL ? 0 : strlen(otherwise)};
}

double pack_find_number(struct slice map, const char *name, double otherwise)
{
    msgpack_object value;
    if (!find(map, name, &value)) {
        return otherwise;
    }
    if (value.type == MSGPACK_OBJECT_POSITIVE_INTEGER) {
        return value.via.u64 <= EXACT_INTEGER_MAX ? (double)value.via.u64 : otherwise;
    }
    if (value.type == MSGPACK_OBJECT_NEGATIVE_INTEGER) {
        return value.via.i64 >= -EXACT_INTEGER_MAX ? (double)value.via.i64 : otherwise;
    }
    bool is_float = value.type == MSGPACK_OBJECT_FLOAT64 || value.type == MSGPACK_OBJECT_FLOAT32;
    return is_float ? value.via.f64 : otherwise;
}

uint64_t pack_read_uint64(struct slice value)
{
    OWNED_TREE tree;
    bool is_integer = unpack(value, &tree) && tree.data.type == MSGPACK_OBJECT_POSITIVE_INTEGER;
    return is_integer ? tree.data.via.u64 : 0;
}
