/*
 * GET /state, /state/OPERATOR and /state/OPERATOR/KEY.
 *
 * The store is read on a thread of libuv's pool, so epochs do not wait. Calls take turns, because
 * committing and publishing need the pool too.
 *
 * @thread the coordinator
 */
#pragma once

#include "receive/http_serve.h"
#include "run/runner.h"

/** Set `runner`; the rest begins as zero. It must live until the loop is closed. */
struct state_route {
    struct runner *runner;
    struct http_call *calls[LIMIT_DASHBOARD_CLIENTS]; /**< the first is being looked up */
    uint32_t count;                                   /**< set it to 0 when the listener stops */
};

void state_route_serve(struct state_route *s, struct http_call *call);
