/*
 * A row's position (flow/position.h) crosses a stream as its member "place". So rows of equal time
 * have the same order in the reader as in the writer, however the batches of either end.
 * lua/tidemill/formats/stream/places.lua declares these too.
 *
 * @thread the host's worker
 */
#pragma once

#include "base/buffer.h"
#include "base/ffi.h"

struct stream_places;

#pragma GCC visibility push(default)

/** Append the position of a record of the running chunk, as a JSON string. */
void mill_stream_add_place(const struct mill_control *c, uint32_t index, struct buffer *into);

/** @owns the caller */
struct stream_places *mill_stream_open_places(void);
void mill_stream_close_places(struct stream_places *places);
/** Give a line of the running chunk its position. Call it for the lines in their order.
 *  @param text  of the member; anything else leaves the line its own position */
void mill_stream_take_place(const struct mill_control *c, struct stream_places *places,
                            uint32_t index, const char *text, size_t size);

#pragma GCC visibility pop
