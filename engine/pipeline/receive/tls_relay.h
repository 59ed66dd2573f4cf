/*
 * TLS before a server that reads and writes its sockets itself, as libmicrohttpd does. After the
 * handshake the server gets one end of a pair of sockets:
 *
 *     client ◄── TLS ──► relay ◄── plain text ──► server
 *
 * Each direction holds one read at most, so a slow side slows the other, and the end of a client's
 * input is passed on as such.  @thread the loop's
 *
 * libmicrohttpd could use GnuTLS itself. But version 0.9.75 does not report why a handshake failed,
 * and renewing certificates would be implemented twice. The relay costs a copy, and three
 * descriptors instead of one.
 */
#pragma once

#include "pipeline/receive/tls_server.h"

#define TLS_RELAY_FILES 3 /**< descriptors for each client */

struct tls_relay;

struct tls_relay_options {
    uv_loop_t *loop;
    struct tls_server *server; /**< borrowed */
    int fd;                    /**< listens, and does not block; taken */
    uint32_t clients_max;      /**< further clients wait */
    const char *plain_answer;  /**< for a client that sends plain text */
    /** A client has shaken hands. @param fd  taken  @param subject  of its certificate, or NULL */
    void (*serve)(void *context, int fd, const struct sockaddr *address, socklen_t size,
                  const char *subject);
    void *context;
};

/** @owns the caller, until tls_relay_close */
struct tls_relay *tls_relay_open(const struct tls_relay_options *options);
/** Close all connections. The loop frees the relay. Does nothing for NULL. */
void tls_relay_close(struct tls_relay *r);

/** Tells the relay how many connections the server has now. The server may keep a connection whose
 * client is gone. */
void tls_relay_count_served(struct tls_relay *r, uint32_t count);
/** Pass on what the sockets take at once. For a stop, when the loop does not run. Does nothing
 *  for NULL. */
void tls_relay_flush(struct tls_relay *r);
