/*
 * A message in a record of the kind RECEIVED_MESSAGES. Unlike a line, it may have any bytes.
 *
 *     u8 fault_size  u16 key_size  u32 headers_size  u32 value_size  then the four fields
 *
 * A fault ends with a zero. The offset of a message is where its sizes begin in the log's text.
 *
 * Pure.
 */
#pragma once

#include "pipeline/data/messages.h"
#include "pipeline/format/framing.h"

/** @return 0; MILL_ELIMIT: the buffer has no room, and stays as it was */
int received_message_add(struct buffer *into, const struct message *m);
/**
 * Appends each frame of `bytes` as a message. A rest that is not a frame gets a fault.
 * @return as received_message_add
 */
int received_frames_add(struct buffer *into, const struct framing *f, struct slice bytes);
/**
 * Takes the first message off `bytes`.
 * @param m out: borrows; has no offset.
 * @return false: no message is left
 */
bool received_message_next(struct slice *bytes, struct message *m);
