#include "formats/protobuf/protobuf_wire.h"

/* This also reads the end of a group as an item. */
static const char *read_any_item(const char *at, const char *end, struct pb_item *item,
                                 uint32_t depth)
{
    uint64_t tag = 0;
    *item = (struct pb_item){.value.data = at};
    at = varint_get(at, end, &tag);
    if (at == NULL || tag >> 3 == 0 || tag >> 3 > PB_NUMBER_MAX || (tag & 7) > PB_FOUR) {
        return NULL;
    }
    *item = (struct pb_item){(uint32_t)(tag >> 3), (enum pb_wire)(tag & 7), {0, at}};
    if (item->wire != PB_GROUP_BEGIN) {
        return item->wire == PB_GROUP_END ? at : pb_read_value(at, end, item->wire, &item->value);
    }
    struct pb_item inner = {0};
    while (at != NULL && inner.wire != PB_GROUP_END && depth < LIMIT_PROTOBUF_DEPTH_MAX) {
        item->value.bits = (size_t)(at - item->value.data);
        at = read_any_item(at, end, &inner, depth + 1);
    }
    return inner.number == item->number ? at : NULL;
}

const char *pb_read_rare_item(const char *at, const char *end, struct pb_item *item)
{
    at = read_any_item(at, end, item, 0);
    return item->wire == PB_GROUP_END ? NULL : at;
}

void pb_add_tag(struct buffer *b, uint32_t number, enum pb_wire wire)
{
    varint_append(b, (uint64_t)number << 3 | wire);
}

void pb_add_value(struct buffer *b, enum pb_wire wire, struct pb_value v)
{
    if (wire == PB_EIGHT || wire == PB_FOUR) {
        (void)!buffer_append(b, &v.bits, wire == PB_EIGHT ? 8 : 4);
        return;
    }
    varint_append(b, v.bits);
    if (wire == PB_LENGTH) {
        (void)!buffer_append(b, v.data, v.bits);
    }
}

void pb_insert_length(struct buffer *b, size_t from)
{
    char head[VARINT_BYTES_MAX];
    size_t length = b->size - from;
    size_t size = (size_t)(varint_put(head, length) - head);
    if (buffer_append(b, head, size) == 0) {
        memmove(b->data + from + size, b->data + from, length);
        memcpy(b->data + from, head, size);
    }
}
