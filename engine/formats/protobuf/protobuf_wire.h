/*
 * The wire format of Protobuf, without a schema. A message is a sequence of items, each with a tag
 * (the field's number and a wire type) and a value.
 *
 * Functions that read take the position and the end of the bytes. They return the position after
 * what they have read, or NULL if it is invalid or cut off. Pure. @thread any
 */
#pragma once

#include "base/bytes.h"
#include "base/limits.h"
#include "base/text.h"
#include "pipeline/data/varint.h"

#define PB_TOO_DEEP "messages are nested deeper than " TEXT_OF(LIMIT_PROTOBUF_DEPTH_MAX) " levels"

#define PB_NUMBER_MAX ((1u << 29) - 1)

#define PB_INLINE __attribute__((always_inline)) inline

enum pb_wire { PB_VARINT, PB_EIGHT, PB_LENGTH, PB_GROUP_BEGIN, PB_GROUP_END, PB_FOUR };

struct pb_value {
    uint64_t bits;    /**< a number; or the size of `data` */
    const char *data; /**< of PB_LENGTH; of a group, without its two tags */
};

struct pb_item {
    uint32_t number;
    enum pb_wire wire;
    struct pb_value value;
};

static inline struct slice pb_bytes(struct pb_value v)
{
    return (struct slice){v.data, v.bits};
}

/** Read any value but a group. Fixed numbers are little-endian, like the engine's machines. */
static PB_INLINE const char *pb_read_value(const char *at, const char *end, enum pb_wire wire,
                                           struct pb_value *v)
{
    *v = (struct pb_value){0, at};
    if (wire == PB_LENGTH) {
        v->data = at = varint_get(at, end, &v->bits);
        return at != NULL && v->bits <= (size_t)(end - at) ? at + v->bits : NULL;
    }
    if (wire == PB_VARINT) {
        return varint_get(at, end, &v->bits);
    }
    if (wire == PB_EIGHT && end - at >= 8) {
        memcpy(&v->bits, at, 8);
        return at + 8;
    }
    if (wire == PB_FOUR && end - at >= 4) {
        uint32_t bits = 0;
        memcpy(&bits, at, 4);
        v->bits = bits;
        return at + 4;
    }
    return NULL;
}

/** The slow path of pb_read_item: long tags, groups and errors. */
const char *pb_read_rare_item(const char *at, const char *end, struct pb_item *item);

/** @param item  out; after a failure, its number is 0 unless the tag was read */
static PB_INLINE const char *pb_read_item(const char *at, const char *end, struct pb_item *item)
{
    uint32_t tag = at < end ? (uint8_t)*at : 0;
    *item = (struct pb_item){tag >> 3, (enum pb_wire)(tag & 7), {0, at}};
    const char *next =
        tag >= 8 && tag < 0x80 ? pb_read_value(at + 1, end, item->wire, &item->value) : NULL;
    if (next == NULL) {
        struct pb_item rare; /* so that `item` can stay in registers */
        next = pb_read_rare_item(at, end, &rare);
        *item = rare;
    }
    return next;
}

/** Take the first item off the bytes. @return false: they are empty, or begin with no item */
static PB_INLINE bool pb_take_item(struct slice *rest, struct pb_item *item)
{
    const char *at =
        rest->size == 0 ? NULL : pb_read_item(rest->data, rest->data + rest->size, item);
    if (at != NULL) {
        *rest = (struct slice){at, rest->size - (size_t)(at - rest->data)};
    }
    return at != NULL;
}

/* A buffer that reaches its maximum sets its failed flag. */

void pb_add_tag(struct buffer *b, uint32_t number, enum pb_wire wire);
void pb_add_value(struct buffer *b, enum pb_wire wire, struct pb_value v);
/** Insert the length of the buffer's bytes from an offset on before them. */
void pb_insert_length(struct buffer *b, size_t from);
