/*
 * The body of a write request becomes a message for each point (received_message.h), since a string
 * may have line ends. Each point is logged with its time in nanoseconds, so reading it again needs
 * neither the request nor the clock.
 *
 * Pure. @thread any
 */
#pragma once

#include <stdint.h>

#include "base/buffer.h"
#include "base/bytes.h"

/**
 * A wrong line becomes a message with a fault.
 * @param now_ns  for points without a time; it is rounded down to the unit
 * @return 0, MILL_ELIMIT
 */
int influx_body_split(struct slice body, int64_t unit_ns, int64_t now_ns, struct buffer *messages);
