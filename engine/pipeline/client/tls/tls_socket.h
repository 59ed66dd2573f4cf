/*
 * A client's TLS on a socket, for a thread that may wait. Functions return 0, MILL_ESTOPPED, or:
 *
 *     MILL_EDOWN  the connection is lost, or the server is late
 *     MILL_EIO    one side refuses the other
 *
 * @thread one at a time
 */
#pragma once

#include "pipeline/client/timeout.h"
#include "pipeline/client/tls/tls_session.h"

struct tls_socket {
    int fd;                        /**< does not block; it may still be connecting. Borrowed */
    const struct timeout *timeout; /**< borrowed */
    /** Gets the text that comes with the end of the handshake. NULL: the client speaks first. */
    struct buffer *greeting;
    struct tls_context *context;
    struct tls_session *session;
};

/** Read the files and shake hands. The caller has set `fd` and `timeout`.
 *  @return also the errors of tls_context_open */
int tls_socket_open(struct tls_socket *s, const struct tls_files *files, const char *host,
                    struct error *e);
/** May be called after a failure, or on a zeroed struct. Leaves the socket open. */
void tls_socket_close(struct tls_socket *s);

int tls_socket_write(struct tls_socket *s, struct slice plain, struct error *e);
/**
 * Wait for bytes, and append their plain text, which may be empty.
 * @param plain has room for TLS_SOCKET_READ_BYTES
 */
int tls_socket_read(struct tls_socket *s, struct buffer *plain, struct error *e);

#define TLS_SOCKET_STEP_BYTES ((size_t)32 * 1024)
#define TLS_SOCKET_READ_BYTES (TLS_SOCKET_STEP_BYTES + TLS_CARRY_BYTES)
