/*
 * A client of one HTTP or HTTPS server, on libcurl. It keeps its connection between requests,
 * verifies certificates, and leaves redirects to http_redirect.h. It does not try again: the caller
 * decides that.
 *
 * The texts of the server come from the script. They may refer to secrets (base/secret.h), which
 * each request resolves again. The texts of a request are sent as they are.
 *
 * Owner: the caller of http_open.  @thread any, one at a time
 */
#pragma once

#include <stdatomic.h>

#include "base/bytes.h"
#include "base/error.h"

/** Where a client gets its tokens (oauth.h). */
struct http_oauth {
    const char *url; /**< of the token endpoint; NULL: OAuth is not used */
    const char *client_id;
    const char *client_secret;
    const char *scope;
    const char *ca_file;
    const char *ca_option;
};

/** The texts are borrowed until http_close. All but the URL may be NULL. */
struct http_server {
    const char *url;
    const char *const *headers; /**< "Name: value"; NULL ends the list */
    const char *user;           /**< for basic authentication */
    const char *password;
    const char *ca_file;          /**< PEM: the authorities to trust; NULL: the system's */
    const char *ca_option;        /**< the option for ca_file, for messages; NULL: no option */
    const char *certificate_file; /**< PEM: the client's own */
    const char *key_file;
    /** Each request has a token. After status 401, it is sent once more with a new one. */
    struct http_oauth oauth;
};

/** All zero is a GET of the server's URL that may take any time. */
struct http_request {
    const char *method;         /**< NULL: POST with a body, GET without */
    const char *path;           /**< appended to the server's URL */
    const char *const *headers; /**< in addition to the server's */
    struct slice body;          /**< data NULL: there is no body */
    int64_t timeout_ms;         /**< for the whole request */
    int64_t idle_ms;            /**< for the next bytes to come or to go */
    const atomic_bool *stop;    /**< any thread may set it to end the request */
    /** Takes the body of a successful response as it arrives, instead of the response's buffer.
     *  @return false to end the request, with MILL_ESTOPPED */
    bool (*on_body)(void *context, struct slice bytes);
    /** Is called for a successful response whose end is still to come, even without a body; or
     *  NULL. */
    void (*on_head)(void *context);
    /** Gets each header of any response, without blanks around its value; or NULL. */
    void (*on_header)(void *context, struct slice name, struct slice value);
    void *context;
    const char *location; /**< where a redirect has led: it stands for the server's URL */
    /** `location` is on another origin, which gets no login, no certificate, and of the server's
     * headers only Accept. */
    bool is_foreign;
    bool keeps_dots;  /**< "/./" and "/../" in the path are sent as they are */
    bool skips_proxy; /**< whatever the environment says */
    /** The request gets a new connection: if a kept connection closes, libcurl sends a request
     * again. */
    bool is_sent_once;
};

struct http_response {
    int status;
    int64_t retry_after_ms; /**< 0: the server did not say */
    bool is_event_stream;   /**< by its Content-Type */
    bool is_json;           /**< by its Content-Type */
    bool has_type;          /**< it has a Content-Type */
    bool was_sent;          /**< the request went out; else there was no connection */
    bool is_late;           /**< a time-out has ended the request */
    const char *location;   /**< of a redirect, as a whole URL; else NULL. Until the next request */
    struct buffer *body;    /**< the caller's, which http_send clears first; NULL: not wanted */
};

struct http_client;

/** Load the library and make a client. It does not connect. @return 0, or MILL_EFAILED */
int http_open(struct http_client **client, const struct http_server *server, struct error *e);
/** @param c  may be NULL */
void http_close(struct http_client *c);

/** Send a request and wait for the response. Messages have neither the URL nor a secret.
 *  @return 0             the status is 2xx
 *          MILL_EDOWN    trying again may help: no connection, a time-out, status 408, 429 or 5xx
 *          MILL_EFAILED  trying again is useless: another status, a wrong certificate or URL
 *          MILL_EINVAL   a secret is missing, or a header has a line end
 *          MILL_ELIMIT   the body is larger than the buffer's maximum
 *          MILL_ESTOPPED */
int http_send(struct http_client *c, const struct http_request *request,
              struct http_response *response, struct error *e);
/** The client's token of OAuth, or "". It is valid until the client's next call. */
const char *http_token(const struct http_client *c);
/** Get a token if the client has none, or one that will soon expire. @return as http_send */
int http_renew_token(struct http_client *c, const atomic_bool *stop, struct error *e);

/* --- A pool runs requests to one server side by side, and keeps their connections. Each request
 * has a slot, with a number below the pool's size. The pool ignores a request's idle_ms and
 * on_head, and its stop ends only the wait for a token. --- */

struct http_pool;

/** As http_open. */
int http_pool_open(struct http_pool **pool, const struct http_server *server, uint32_t size,
                   struct error *e);
/** @param p  may be NULL; no request may be running */
void http_pool_close(struct http_pool *p);

/** Begin a request in a free slot. @param request, response  borrowed until the request has ended
 *  @return 0, or as http_send; then the slot stays free */
int http_pool_begin(struct http_pool *p, uint32_t slot, const struct http_request *request,
                    struct http_response *response, struct error *e);
/** Wait until one of the running requests has ended. @param slot  out: its slot, which is free now
 *  @return as http_send, for that request. After MILL_ESTOPPED all requests have ended */
int http_pool_wait(struct http_pool *p, const atomic_bool *stop, uint32_t *slot, struct error *e);

/** Percent-encode a text for a URL or a form. @owns the caller, until memory_free */
char *http_escape(const char *text);
