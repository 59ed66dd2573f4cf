/*
 * How long http_stream waits before it connects again. These are the rules of Twitter's streams,
 * which ban clients that come back too often:
 *
 *     a stream that has worked for a while ends   at once
 *     the network fails, or a stream ends soon    250 ms more each time, up to 16 s
 *     status 420 or 429                           1 minute, doubled each time, up to 16
 *     another status                              5 s, doubled each time, up to 320 s
 *
 * Pure.
 */
#pragma once

#include <stdint.h>

/** The last wait of each kind. All zero at first. */
struct backoff {
    int64_t network_ms;
    int64_t limited_ms;
    int64_t status_ms;
};

/** A request has ended. @param status  0: there was no response. @return the wait in ms */
int64_t backoff_next(struct backoff *b, int status, int64_t lasted_ms);
