/*
 * How long http_stream waits before it connects again. These are the rules of Twitter's streams,
 * which ban clients that come back too often:
 *
 *     a stream that has worked for a while ends   at once
 *     the network fails, or a stream ends soon    250 ms more each time, up to 16 s
 *     status 420 or 429                           1 minute, doubled each time, up to 16
 *     another status                              5 s, doubled each time, up to 320 s
 *
 * Each wait has the jitter of base/backoff.h. Pure.
 *
 * A stream has worked if it lasted 10 s. Status 204 counts as a short stream of lines. For events,
 * it ends the stream until the job restarts. Retry-After and an event's `retry` are obeyed.
 */
#pragma once

#include <stdint.h>

/** Waits of each kind since a stream last worked. All zero at first. */
struct http_stream_waits {
    uint32_t network;
    uint32_t limited;
    uint32_t status;
};

/** A request has ended. @param status  0: there was no response. @return the wait in ms */
int64_t http_stream_wait_next(struct http_stream_waits *w, int status, int64_t lasted_ms,
                              uint32_t random);
/** The first wait of the kind that follows this status. */
uint32_t http_stream_wait_min_ms(int status);
