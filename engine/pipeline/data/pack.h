/*
 * Requests and answers of the control protocol, written and read by msgpack-c.
 *
 * Not for records, or for anything that runs for each key of a batch: the library calls back for
 * each value that it writes, and builds a tree of what it reads. data/msgpack.h is for those uses.
 * Both write the same bytes, so a stored value goes into an answer as it is.
 *
 * @thread any
 */
#pragma once

#include "base/buffer.h"
#include "base/bytes.h"

/* --- append a value. Reaching the buffer's maximum sets its failed flag --- */

/** Appends the header of a map; the caller appends the names and values. */
void pack_map(struct buffer *b, uint32_t count);
void pack_array(struct buffer *b, uint32_t count);
void pack_nil(struct buffer *b);
void pack_boolean(struct buffer *b, bool value);
void pack_uint64(struct buffer *b, uint64_t value);
/** A whole number within 2^53 becomes an integer. */
void pack_double(struct buffer *b, double value);
void pack_string(struct buffer *b, const char *text, size_t size);
/** Like pack_string, for a C string. */
void pack_name(struct buffer *b, const char *name);

/* --- put a header before the values from `begin` on, if their number is not known in advance. A
 * buffer that has no whole values there is failed afterwards --- */

void pack_array_from(struct buffer *b, size_t begin);
void pack_map_from(struct buffer *b, size_t begin);

/* --- append a member of a map --- */

void pack_text(struct buffer *b, const char *name, const char *text);
void pack_slice(struct buffer *b, const char *name, struct slice text);
void pack_number(struct buffer *b, const char *name, double number);
void pack_flag(struct buffer *b, const char *name, bool flag);
/** @param value  msgpack already, and copied in as bytes; empty: nil */
void pack_copy(struct buffer *b, const char *name, struct slice value);

/* --- read a member of a map. The bytes may be anything: an invalid map has no members. Each call
 * reads the whole map. To take a value as bytes, use cell_find of data/cell.h --- */

bool pack_has(struct slice map, const char *name);
bool pack_is_true(struct slice map, const char *name);
/** @return borrowed from the map; `otherwise`, which may be NULL, if the map has no such string */
struct slice pack_find_text(struct slice map, const char *name, const char *otherwise);
/** @return `otherwise` if the map has no such number, or has an integer beyond 2^53 */
double pack_find_number(struct slice map, const char *name, double otherwise);

/** Read an answer that is one integer. @return 0 if it is anything else, or negative */
uint64_t pack_read_uint64(struct slice value);
