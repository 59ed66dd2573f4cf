/*
 * Syslog messages in a TCP stream (RFC 6587). Each either begins with its size and a blank, or ends
 * with a line end. A zero byte ends it too, as Python's logging sends it. A number is a size only
 * if a message's first byte follows the blank: "2000 rows were left" is a line.
 *
 * The bytes may be anything, and may come in any pieces. Pure.
 */
#pragma once

#include "base/bytes.h"

/** All zero at first, but for message.max and `first`. The owner frees the buffer. */
struct syslog_frames {
    struct buffer message; /**< if it is too long, its beginning, and `failed` is set */
    enum { SYSLOG_BEGINS, SYSLOG_AFTER_COUNT, SYSLOG_COUNTED, SYSLOG_DELIMITED } state;
    uint32_t count;
    char first; /**< of each message that has a size: '<', or that of the token. 0: any */
};

/** Take bytes from the start of `rest`, up to the end of a message.
 *  @return true: the message is whole, and the caller clears it */
bool syslog_frames_take(struct syslog_frames *f, struct slice *rest);
