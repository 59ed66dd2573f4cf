/*
 * The TLS of one listener, whatever its protocol: it takes renewed files, warns before the
 * certificate expires, and counts and reports handshakes.
 *
 * A handshake is safe from being dropped for 2 s if the listener uses HTTP, or if the job has
 * already replied to it. If a listener other than HTTP cannot make room at max_clients, it
 * disconnects the new client before the handshake, and counts it in `refused`.
 *
 * @thread the loop's
 */
#pragma once

#include <uv.h>

#include "pipeline/client/tls/tls_session.h"

#define TLS_HANDSHAKE_MS 10000 /**< then a peer is closed */
/** a handshake keeps its slot so long, even if another client waits */
#define TLS_GRACE_MS 2000

struct tls_server;

/** @param server  out; NULL after a failure. @owns the caller, until tls_server_close
 *  @param name    of the listener; copied */
int tls_server_open(struct tls_server **server, uv_loop_t *loop, const char *name,
                    const struct tls_files *files, struct error *e);
/** Call this after the server's sessions were destroyed. The loop frees the server. Does nothing
 * for NULL. */
void tls_server_close(struct tls_server *s);
/**
 * Whether a start could open the server, with its files as they are now.
 * @return as tls_server_open
 */
int tls_server_try_files(const struct tls_server *s, struct error *e);

/** A session for a new client, with the files as they are now. @owns the caller */
struct tls_session *tls_server_begin(struct tls_server *s);
void tls_server_count_handshake(struct tls_server *s);
/** Count a failure, and log it unless there were many. @param address  the client's */
void tls_server_report(struct tls_server *s, const char *address, const char *why);

#define TLS_WHY_LATE    "the client has not finished the TLS handshake in 10 s"
#define TLS_WHY_EVICTED "the client had not finished the TLS handshake when its slot was needed"

/** The texts are borrowed until the next call for that server, but `listener` until the server is
 *  closed. */
struct tls_figures {
    const char *listener;
    const struct tls_identity *identity;
    uint64_t handshakes; /**< that have succeeded */
    uint64_t failures;
    const char *last_failure; /**< "": no failure so far */
    const char *renewal;      /**< why the present files are not used; NULL: they are used */
    const char *dates;        /**< the certificate expires soon, or is not valid; else NULL */
};

/** Go through the open servers of this process. @param s  NULL: begin  @return NULL after the last
 */
struct tls_server *tls_server_next(const struct tls_server *s);
/** Returns the server's figures, after checking its files. */
struct tls_figures tls_server_figures(struct tls_server *s);
