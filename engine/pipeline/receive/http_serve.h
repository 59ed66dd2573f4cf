/*
 * An HTTP server on the job's event loop. libmicrohttpd speaks the protocol; nothing here waits.
 *
 *     headers ──► admit ──► body ──► serve ──► http_answer, now or later
 *                                         └──► http_stream_begin, http_stream_write ...
 *
 * The number of clients, the size of one body and of all bodies, and a client's silence have
 * limits.
 * @thread the loop's
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>
#include <uv.h>

#include "base/bytes.h"
#include "base/error.h"

struct http_listener;
struct tls_server;

/** A request. It is valid until it is answered or the listener stops, even if the client leaves. */
struct http_call;

typedef void (*http_visit_fn)(void *context, const char *name, const char *value);

struct http_listen_options {
    uv_loop_t *loop;
    const char *host;      /**< an IPv4 or IPv6 address, without brackets */
    uint32_t port;         /**< 0: the system chooses */
    int socket;            /**< not 0: listens already, and replaces the address. It is taken */
    uint32_t clients_max;  /**< further clients wait until a connection is closed */
    size_t body_bytes_max; /**< a larger body is answered with 413 */
    const char *const
        *headers; /**< of every answer: name, value, ..., NULL. Borrowed; may be NULL */
    /** Sees the headers before the body is read, and refuses the call by answering it. It must not
     *  stop the listener. May be NULL */
    void (*admit)(void *context, struct http_call *call);
    /** Gets the whole request. */
    void (*serve)(void *context, struct http_call *call);
    struct tls_server *tls; /**< borrowed until the listener stops; NULL: plain text */
    /** Without `tls`: a client has begun TLS. It must not stop the listener. May be NULL */
    void (*refuse_tls)(void *context);
    void *context;
};

/** @param listener  out; NULL after a failure. @owns the caller */
int http_listen(struct http_listener **listener, const struct http_listen_options *options,
                struct error *e);
/** Send what sockets take at once, answer open calls with 503, and close all. NULL is ignored. */
void http_listener_stop(struct http_listener *l);
/** Call this after the loop was closed. NULL is ignored. */
void http_listener_destroy(struct http_listener *l);
uint32_t http_listener_port(const struct http_listener *l);

const char *http_method(const struct http_call *call);
/** Without scheme, host and query. It still has its %XX, so that a %2F differs from a slash. */
const char *http_path(const struct http_call *call);
/** @return NULL if the request has no such header */
const char *http_header(const struct http_call *call, const char *name);
/** A value of the query, with its %XX, but a blank for each +. @return NULL if it is missing */
const char *http_argument(const struct http_call *call, const char *name);
/** Visit each header, or each value of the query as http_argument gives it, in their order. */
void http_each_header(const struct http_call *call, http_visit_fn visit, void *context);
void http_each_argument(const struct http_call *call, http_visit_fn visit, void *context);
/** Returns the subject of the client's certificate, or NULL if the client has no certificate. */
const char *http_subject(const struct http_call *call);
struct slice http_body(const struct http_call *call);

/** Give the answer one more header, at most one. Both texts are borrowed until the answer. */
void http_answer_header(struct http_call *call, const char *name, const char *value);
/** End a call. @param body  is copied */
void http_answer(struct http_call *call, unsigned status, const char *type, struct slice body);
/** End a call with one line of plain text. */
void http_answer_line(struct http_call *call, unsigned status, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/**
 * Answer with a body that has no end. Only a write finds out that the client has left.
 * @param on_end is called when the client has left, or when the listener stops; the call is valid
 *               until then
 */
void http_stream_begin(struct http_call *call, const char *type, void (*on_end)(void *owner),
                       void *owner);
/** Whether the socket has taken all that was written. */
bool http_stream_is_idle(const struct http_call *call);
/** The stream must be idle: so a slow client costs the memory of one write. */
void http_stream_write(struct http_call *call, struct slice bytes);
/** End a stream after what was written. The call is no longer valid, and on_end is not called. */
void http_stream_end(struct http_call *call);
