/*
 * Single values of Protobuf as a script sees them, in both directions. The table of types in
 * docs/reference/formats/protobuf.md is the contract.
 *
 * Pure. @thread any
 */
#pragma once

#include "base/ffi.h"
#include "formats/protobuf/protobuf_schema.h"

/** A Timestamp or a Duration. */
struct pb_time {
    int64_t seconds;
    int32_t nanos;
};

/** @param f  not of a message type. @return it borrows the value's bytes, or an enum's name.
 *  PB_BYTES are not in base64 yet */
struct mill_cell pb_scalar_cell(const struct pb_field *f, struct pb_value v);
void pb_scalar_add_json(const struct pb_field *f, struct pb_value v, struct buffer *into);

/** The reverse. @param v  out: may borrow from the cell or the arena
 *  @return NULL, or what the field needs instead: "a string" */
const char *pb_scalar_of_cell(const struct pb_field *f, struct mill_cell cell, struct arena *arena,
                              struct pb_value *v);

/** @param t  PB_AS_WRAPPED. @param message  checked */
struct pb_value pb_wrapped_value(const struct pb_type *t, struct slice message);

/** @param message  checked */
struct pb_time pb_time_of(struct slice message);
/** @return its milliseconds, as the JSON of pb_time_add_json gives them */
struct mill_cell pb_time_cell(struct pb_time time);
/** Append the milliseconds, with all digits. */
void pb_time_add_json(struct pb_time time, struct buffer *into);

/** @param json  milliseconds; for a Timestamp also a date. @return as pb_scalar_of_cell */
const char *pb_time_of_json(enum pb_form form, struct slice json, struct arena *arena,
                            struct pb_time *time);
