/*
 * Posts one request of to_http, and judges the answer. Across failures and connections, it
 * remembers what the server has shown: a pause that it asked for, a size that it does not take,
 * and a request that it may still be working on.
 *
 * Status 409 means that the server is still working on a repeated request, and is retried, in three
 * cases: it has Retry-After; an attempt got no answer, 408 or 5xx within the last minute, or within
 * twice the timeout if that is longer; or the rows are from before a start or reload in the last
 * 15 s. Any other 409 refuses the rows.
 *
 * Owner: the output.  @thread the one that publishes its rows
 */
#pragma once

#include "connectors/http/body.h"
#include "pipeline/client/http.h"
#include "pipeline/output/remote.h"

/** Zero it, and set `remote`. */
struct poster {
    const struct remote *remote;
    size_t too_large;   /**< the smallest body that got 413; 0: none did */
    bool was_too_large; /**< the last body got 413 */
    bool was_denied;    /**< the last status may be due to a row, the url or the rights */
    bool has_crashed;   /**< the last status was 500, which may be due to a row or an outage */

    struct arena arena; /* of the client */
    struct http_client *client;
    int64_t quiet_until_us; /* by Retry-After */
    struct error pause;     /* the answer that asked for the pause */
    int64_t longest_ms;     /* of the pauses of this outage */
    uint64_t open_key;      /* hash of the key of the last request that got no clear answer */
    int64_t open_until_us;  /* until then a 409 for that key means "still at work" */
    int64_t first_post_us;  /* 0 before the first request */
    bool has_failed;        /* the last request ended with MILL_EDOWN */
};

/** As in remote_ops. */
int poster_connect(struct poster *p, struct error *e);
void poster_disconnect(struct poster *p);

/** @return 0; MILL_EDOWN while the pause lasts that the server has asked for */
int poster_check_pause(const struct poster *p, struct error *e);

/** End the body and post it.
 *  @param is_old  an earlier process may have posted it
 *  @param answer  gets the body of the answer; `failed` says that it is too long
 *  @return 0; MILL_EREJECTED: the server refuses these rows; others as remote_ops.send */
int poster_send(struct poster *p, struct body *body, bool is_old, struct buffer *answer,
                struct error *e);
