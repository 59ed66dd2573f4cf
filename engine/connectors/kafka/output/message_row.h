/*
 * Reads a row of to_kafka, as lua/tidemill/connectors/kafka/messages.lua writes it. It is a list
 * of strings and nils in msgpack, so that rows which are given up can be kept as JSON:
 *
 *     [topic, key, value, a header's name, its value, ...]
 *
 * If the script gives a timestamp, it follows the value, as an integer of 8 bytes.
 *
 * Pure. Slices borrow from the row, and a nil has the data NULL.
 */
#pragma once

#include "base/buffer.h"
#include "base/bytes.h"

struct message_row {
    struct slice topic; /**< nil: the output's own */
    struct slice key;
    struct slice value;
    int64_t time_ms;      /**< 0: it has none */
    struct slice headers; /**< those that message_row_header has not returned yet */
};

/** @return false: the row is damaged */
bool message_row_read(struct slice bytes, struct message_row *row);
/** As output_ops.wrap_note. The message has a key, which a compacted topic needs. */
void message_row_wrap_note(struct slice note, struct buffer *row);
/** @return false: there is no further header */
bool message_row_header(struct message_row *row, struct slice *name, struct slice *value);
