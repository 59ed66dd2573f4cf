/*
 * The values in the lines of the format "stream" (docs/reference/formats/stream.md).
 * lua/tidemill/formats/stream/values.lua declares these too.
 *
 * Pure. A full buffer gets `failed` set. @thread any
 */
#pragma once

#include "base/buffer.h"
#include "base/memory.h"

#pragma GCC visibility push(default)

/** Append a record's JSON, and the member "decimals" after it if it has any. */
void mill_stream_add_record(struct buffer *into, const char *text, size_t size,
                            struct buffer *scratch);
/** Append a value of msgpack, in the whole form of data/json/json_exact.h.
 *  @return whether that is an object */
bool mill_stream_add_value(struct buffer *into, const struct buffer *packed);
/** Append a row's id in hex digits, which sort as its bytes do. */
void mill_stream_add_id(struct buffer *into, const char *id, size_t size);

/** Returns the scratch memory of mill_stream_read_value. @owns the caller */
struct arena *mill_stream_open(void);
void mill_stream_close(struct arena *scratch);

/** Replace a buffer's bytes with a record whose decimals are marked.
 *  @return NULL, or what is wrong */
const char *mill_stream_read_record(const char *text, size_t size, const char *places,
                                    size_t places_size, struct buffer *into);
/** Replace a buffer's bytes with the msgpack of a value. @return NULL, or what is wrong */
const char *mill_stream_read_value(const char *text, size_t size, struct arena *scratch,
                                   struct buffer *into);

#pragma GCC visibility pop
