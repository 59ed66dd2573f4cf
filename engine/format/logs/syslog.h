/*
 * A syslog message as a line of JSON. docs/reference/network.md lists the fields.
 *
 *     RFC 5424   <34>1 2003-10-11T22:14:15.003Z host su 77 ID47 [origin ip="192.0.2.1"] text
 *     RFC 3164   <34>Oct 11 22:14:15 host su[77]: text
 *
 * As RFC 3164 says, any bytes are a message: what does not fit stays in the text.
 * Pure. @thread any
 */
#pragma once

#include "base/bytes.h"
#include "data/time/time_zone.h"

struct syslog_arrival {
    const char *sender;    /**< its address */
    int64_t time_ms;       /**< gives the year, or the whole time if the message has none */
    struct time_zone zone; /**< of times without an offset */
    bool is_truncated;
};

/** Append the line. Bytes that are not UTF-8 stay as they are. */
void syslog_add_line(struct buffer *lines, struct slice message,
                     const struct syslog_arrival *arrival);
