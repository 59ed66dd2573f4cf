#include "formats/parquet/thrift.h"

#include "base/check.h"
#include "pipeline/data/varint.h"

#define NIBBLE_MAX 15

static void add_byte(struct buffer *out, uint64_t byte)
{
    (void)!buffer_append_byte(out, (uint8_t)byte);
}

static void add_field(struct thrift *t, uint8_t id, enum thrift_type type)
{
    if (id == THRIFT_ELEMENT) {
        return;
    }
    uint32_t step = (uint32_t)(id - t->last_ids[t->depth]);
    check(step >= 1 && step <= NIBBLE_MAX); /* other steps need a longer form */
    add_byte(t->out, step << 4 | type);
    t->last_ids[t->depth] = id;
}

void thrift_begin(struct thrift *t, uint8_t id)
{
    add_field(t, id, THRIFT_STRUCT);
    check(t->depth + 1 < THRIFT_DEPTH_MAX);
    t->last_ids[++t->depth] = 0;
}

void thrift_end(struct thrift *t)
{
    check(t->depth > 0);
    t->depth--;
    add_byte(t->out, 0);
}

void thrift_empty(struct thrift *t, uint8_t id)
{
    thrift_begin(t, id);
    thrift_end(t);
}

void thrift_list(struct thrift *t, uint8_t id, enum thrift_type type, uint32_t count)
{
    add_field(t, id, THRIFT_LIST);
    add_byte(t->out, (count < NIBBLE_MAX ? count : NIBBLE_MAX) << 4 | type);
    if (count >= NIBBLE_MAX) {
        varint_append(t->out, count);
    }
}

void thrift_bool(struct thrift *t, uint8_t id, bool v)
{
    check(id != THRIFT_ELEMENT);
    add_field(t, id, v ? THRIFT_TRUE : THRIFT_FALSE);
}

void thrift_i8(struct thrift *t, uint8_t id, uint8_t v)
{
    add_field(t, id, THRIFT_I8);
    add_byte(t->out, v);
}

void thrift_i32(struct thrift *t, uint8_t id, uint64_t v)
{
    check(v <= INT32_MAX);
    add_field(t, id, THRIFT_I32);
    varint_append(t->out, v << 1); /* the lowest bit is the sign */
}

void thrift_i64(struct thrift *t, uint8_t id, uint64_t v)
{
    check(v <= INT64_MAX);
    add_field(t, id, THRIFT_I64);
    varint_append(t->out, v << 1);
}

void thrift_binary(struct thrift *t, uint8_t id, struct slice v)
{
    add_field(t, id, THRIFT_BINARY);
    varint_append(t->out, v.size);
    (void)!buffer_append(t->out, v.data, v.size);
}
