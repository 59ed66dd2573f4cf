/*
 * The outline of a record: a copy of its text, and a *part* for each value in it, with the members
 * of each object in the order of their names. One pass makes it. Then any part can be written as
 * its Lua table would be, mostly by copying bytes (script/marshal/partial.h).
 *
 * Outlines are appended to a buffer. Texts and parts are known by their offsets there, and no part
 * has the offset 0.
 *
 * Pure. @thread any
 */
#pragma once

#include "base/buffer.h"
#include "base/bytes.h"

#define JSON_OUTLINE_DEPTH_MAX 16 /* lua/tidemill/compile/usage.lua relies on it */
#define JSON_OUTLINE_STEP      32 /* bytes that are copied at once; so many zeros follow a text */

enum json_part_kind {
    JSON_PART_STRING, /**< without escapes */
    JSON_PART_ESCAPED,
    JSON_PART_DIGITS, /**< a number that never needs its text */
    JSON_PART_SCALAR, /**< another number, or a boolean */
    JSON_PART_NULL,
    JSON_PART_OBJECT,
    JSON_PART_LIST
};

struct json_part {
    uint32_t name_at; /**< of a member; without quotes, and it has no escapes */
    uint32_t name_size;
    uint32_t value_at;
    uint32_t value_size;
    uint32_t first; /**< member or element, or 0 */
    uint32_t next;  /**< of the same container, or 0 */
    uint32_t count; /**< of its members or elements. Only containers have `first` and `count` */
    uint8_t kind;
    bool is_verbatim; /**< the value is written as it stands */
    uint16_t mark;    /**< like `owner`, for the outline's user to set */
    const void *owner;
};

static inline struct json_part *json_part_at(const struct buffer *outlines, uint32_t at)
{
    return (void *)(outlines->data + at);
}

static inline struct slice json_part_value(const struct buffer *outlines, const struct json_part *p)
{
    return (struct slice){outlines->data + p->value_at, p->value_size};
}

/**
 * Append the outline of an object. It refuses what is rare: a text that is wrong, large or deep,
 * names that come twice or have escapes, decimals, and a null of which nobody has warned.
 * @param nulls  enum mill_nulls. Members that are dropped have no part
 * @return the object's part; 0 if it is refused
 */
uint32_t json_outline_read(struct buffer *outlines, struct slice text, uint32_t nulls);

/** Append a value as JSON. */
void json_outline_add_value(struct buffer *b, const struct buffer *outlines,
                            const struct json_part *p);

/** Append a byte, and some of an outline's text. A failure sticks in b->failed. */
static inline void json_outline_add_text(struct buffer *b, char before, const char *text,
                                         size_t size)
{
    size_t end = b->size + 1 + size;
    if (end + JSON_OUTLINE_STEP > b->capacity || end > b->max) {
        (void)!buffer_append_byte(b, (uint8_t)before);
        (void)!buffer_append(b, text, size);
        return;
    }
    char *to = b->data + b->size;
    b->size = end;
    *to++ = before;
    memcpy(to, text, JSON_OUTLINE_STEP);
    for (size_t at = JSON_OUTLINE_STEP; at < size; at += JSON_OUTLINE_STEP) {
        memcpy(to + at, text + at, JSON_OUTLINE_STEP);
    }
}

/** Append a member, with its name, as JSON. @param before  a brace or a comma */
static inline void json_outline_add_member(struct buffer *b, const struct buffer *outlines,
                                           const struct json_part *member, char before)
{
    const char *name = outlines->data + member->name_at - 1;
    size_t size = (size_t)member->name_size + 3; /* with the quotes and the colon */
    bool is_tight = member->value_at == member->name_at - 1 + size;
    bool is_whole = is_tight && member->is_verbatim;
    json_outline_add_text(b, before, name, is_whole ? size + member->value_size : size - !is_tight);
    if (!is_tight) {
        (void)!buffer_append_byte(b, ':');
    }
    if (!is_whole) {
        json_outline_add_value(b, outlines, member);
    }
}

/** Append a value as msgpack. */
void json_outline_pack_value(struct buffer *b, const struct buffer *outlines,
                             const struct json_part *p);

/** Append a member's name and value as msgpack. */
void json_outline_pack_member(struct buffer *b, const struct buffer *outlines,
                              const struct json_part *member);
