/*
 * Writing Thrift's compact protocol, in which Parquet has its page headers and its footer.
 *
 * A struct is a series of fields with rising ids, and then thrift_end. An element of a list is
 * written like a field, with THRIFT_ELEMENT for its id; so is the outermost struct.
 *
 * Pure. A buffer that reaches its maximum sets its failed flag. @thread any
 */
#pragma once

#include "base/bytes.h"

#define THRIFT_ELEMENT   0
#define THRIFT_DEPTH_MAX 8

enum thrift_type {
    THRIFT_TRUE = 1,
    THRIFT_FALSE = 2,
    THRIFT_I8 = 3,
    THRIFT_I32 = 5,
    THRIFT_I64 = 6,
    THRIFT_BINARY = 8,
    THRIFT_LIST = 9,
    THRIFT_STRUCT = 12
};

/** Set `out`, and leave all else zero. */
struct thrift {
    struct buffer *out;
    uint32_t depth;
    uint8_t last_ids[THRIFT_DEPTH_MAX]; /**< of the open structs */
};

void thrift_begin(struct thrift *t, uint8_t id);
void thrift_end(struct thrift *t);
/** A struct without fields, as most choices of a union are. */
void thrift_empty(struct thrift *t, uint8_t id);
/** Begin a list. The caller must write its elements next. */
void thrift_list(struct thrift *t, uint8_t id, enum thrift_type type, uint32_t count);

/** A bool can be written only as a field, not as an element of a list. */
void thrift_bool(struct thrift *t, uint8_t id, bool v);
void thrift_i8(struct thrift *t, uint8_t id, uint8_t v);
/* Parquet needs no negative numbers. */
void thrift_i32(struct thrift *t, uint8_t id, uint64_t v);
void thrift_i64(struct thrift *t, uint8_t id, uint64_t v);
void thrift_binary(struct thrift *t, uint8_t id, struct slice v);
