/*
 * The listener of --http, for one job or for a folder of jobs: its address, TLS and limits, who may
 * ask, and the page.
 *
 *     gate_init, gate_listen, gate_invite, gate_stop, gate_deinit
 *
 * @thread the loop's
 */
#pragma once

#include "pipeline/client/tls/tls_context.h"
#include "pipeline/receive/http_serve.h"

/** The texts are borrowed until the listener stops. */
struct web_options {
    const char *address;
    uint32_t port;
    const char *hosts;    /**< of --http-host, with commas between them; or NULL */
    const char *page;     /**< HTML, in which each @NONCE@ and @PLACE@ is replaced */
    struct tls_files tls; /**< without a certificate: plain text */
    bool shows_token;     /**< a person reads the log at a terminal */
};

/** What a path asks of a request. */
struct gate_rule {
    const char *method; /**< NULL: there is no such path */
    bool is_open;       /**< it needs no token on loopback */
    const char *place;  /**< for the path of a page: what dashboard/page.js is to show; else NULL */
};

struct gate_calls {
    struct gate_rule (*find)(const char *path);
    /** Gets the requests that have passed, except those for a page. */
    void (*serve)(void *context, struct http_call *call);
    void *context;
    const char *paths;      /**< for a request of an unknown path: those to try */
    const char *token_home; /**< for a request without the token: where TOKEN_FILE is */
};

struct gate {
    struct web_options options;
    struct gate_calls calls;
    bool is_exposed; /**< other machines can reach the listener */
    bool is_inner;   /**< requests have passed another gate already */
    char *token;
    struct http_listener *listener; /**< NULL: it does not listen */
    struct tls_server *tls;         /**< NULL: plain text */
};

/** @return 0; MILL_EINVAL if other machines could reach the listener and the user gave no token */
int gate_init(struct gate *g, const struct web_options *options, struct error *e);
/** @param socket  0; or a socket that listens, and that only another gate can reach. It is taken,
 *         and replaces the address */
int gate_listen(struct gate *g, uv_loop_t *loop, const struct gate_calls *calls, int socket,
                struct error *e);
/** Keep a token in `folder` if the user gave none, and log where the page is. */
void gate_invite(struct gate *g, const char *folder);
void gate_stop(struct gate *g);
/** Call this after the loop was closed. */
void gate_deinit(struct gate *g);
