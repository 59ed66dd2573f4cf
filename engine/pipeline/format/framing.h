/*
 * Cuts binary input into frames. A frame's payload is one record: a decoder or a script gets the
 * payload alone, and so does a dead letter.
 *
 *     files                        a worker cuts them (script/block_run.c)
 *     messages of a broker         the same, message by message
 *     stdin, sockets, programs     the receiver cuts them, and logs each payload as a message
 *
 * Pure. @thread any
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/limits.h"

/** Data directories store a hash of these numbers (section_reading), so they stay. */
enum frame_kind {
    FRAME_NONE,    /**< the format finds its records itself */
    FRAME_MESSAGE, /**< all bytes are one payload */
    FRAME_LINE,    /**< the lines of a message, without the empty ones */
    FRAME_FIXED,   /**< `size` bytes */
    FRAME_BIG,     /**< a length of `size` bytes, the highest first; then the payload */
    FRAME_LITTLE,  /**< the same with the lowest byte first */
    FRAME_VARINT,  /**< the same with a length as in data/varint.h */
};

struct framing {
    enum frame_kind kind;
    uint32_t size;
};

enum frame_found { FRAME_WHOLE, FRAME_SHORT, FRAME_TOO_LONG };

/** @param text  from lua/tidemill/api/frames.lua, such as "big 4"; NULL is FRAME_NONE */
struct framing framing_of(const char *text);

/**
 * Takes the first frame off `rest`, if the frame is whole.
 * @param payload  out: points into `rest`
 */
enum frame_found framing_next(const struct framing *f, struct slice *rest, struct slice *payload);

/**
 * Returns the reason for the dead letter of bytes that are not a whole frame.
 * @param rest  in: those bytes; out: the part that the letter keeps
 */
const char *framing_fault(enum frame_found found, struct slice *rest);
