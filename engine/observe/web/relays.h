/*
 * Passes requests on to the jobs of a folder, and their answers back.
 *
 * A request keeps one of the listener's connections while it waits. So their number is limited, for
 * each job and in all, and jobs that hang leave room for the list and for /metrics.
 *
 * @thread the loop's
 */
#pragma once

#include <sys/queue.h>

#include "pipeline/receive/http_serve.h"

struct relays {
    uv_loop_t *loop;
    uv_timer_t timer;
    LIST_HEAD(, relay) all;
};

void relays_init(struct relays *r, uv_loop_t *loop);
/**
 * Pass a call on, and answer it in the end.
 * @param link  from job_link_open
 * @param path  the job's own, such as "/state"
 */
void relays_add(struct relays *r, struct http_call *call, int link, const char *path);
/** Call this after the listener has stopped. */
void relays_stop(struct relays *r);

/** Append text to a URL. Bytes that `kept` does not list, except letters and digits, become %XX. */
void relays_escape(struct buffer *url, const char *text, const char *kept);
