#include "pipeline/client/tls/tls_socket.h"

#include <errno.h>
#include <poll.h>
#include <sys/socket.h>

#include "base/clock.h"

static bool must_wait(void)
{
    return errno == EAGAIN || errno == EINTR;
}

/* @return as recv */
static ssize_t receive(struct tls_socket *s, struct buffer *plain)
{
    char bytes[TLS_SOCKET_STEP_BYTES];
    ssize_t size = recv(s->fd, bytes, sizeof bytes, 0);
    if (size > 0) {
        tls_session_receive(s->session, (struct slice){bytes, (size_t)size}, plain);
    }
    return size;
}

/* A server that refuses our certificate closes at once, but has said why. */
static int fail_to_send(struct tls_socket *s, struct error *e)
{
    int cause = errno;
    OWNED_BUFFER ignored = {.max = TLS_SOCKET_READ_BYTES};
    (void)receive(s, &ignored);
    return tls_session_state(s->session) == TLS_FAILED
               ? tls_session_failure(s->session, e)
               : error_set(e, MILL_EDOWN, "%s", strerror(cause));
}

static int flush(struct tls_socket *s, struct error *e)
{
    struct buffer *output = tls_session_output(s->session);
    int rc = 0;
    while (rc == 0 && output->size > 0 && (rc = timeout_wait(s->timeout, s->fd, POLLOUT, e)) == 0) {
        ssize_t size = send(s->fd, output->data, output->size, MSG_NOSIGNAL);
        buffer_drop(output, size > 0 ? (size_t)size : 0);
        rc = size >= 0 || must_wait() ? 0 : fail_to_send(s, e);
    }
    return rc;
}

int tls_socket_read(struct tls_socket *s, struct buffer *plain, struct error *e)
{
    size_t before = plain->size;
    int rc =
        tls_session_state(s->session) < TLS_ENDED ? timeout_wait(s->timeout, s->fd, POLLIN, e) : 0;
    if (rc != 0) {
        return rc;
    }
    ssize_t size = receive(s, plain);
    if (size == 0 || (size < 0 && !must_wait())) {
        tls_session_end_input(s->session);
    }
    if (plain->size > before || tls_session_state(s->session) < TLS_ENDED) {
        return 0;
    }
    return tls_session_state(s->session) == TLS_FAILED
               ? tls_session_failure(s->session, e)
               : error_set(e, MILL_EDOWN, "the server has closed the connection");
}

int tls_socket_write(struct tls_socket *s, struct slice plain, struct error *e)
{
    int rc = 0;
    while (rc == 0 && plain.size > 0) {
        size_t size = plain.size < TLS_SOCKET_STEP_BYTES ? plain.size : TLS_SOCKET_STEP_BYTES;
        rc = tls_session_send(s->session, (struct slice){plain.data, size})
                 ? flush(s, e)
                 : tls_session_failure(s->session, e);
        plain = slice_after(plain, size);
    }
    return rc;
}

int tls_socket_open(struct tls_socket *s, const struct tls_files *files, const char *host,
                    struct error *e)
{
    int rc = tls_context_open(&s->context, files, TLS_CLIENT, clock_now_ms(&clock_machine), e);
    if (rc != 0) {
        return rc;
    }
    s->session = tls_session_create(s->context, host);
    rc = flush(s, e);
    while (rc == 0 && !tls_session_was_open(s->session)) {
        OWNED_BUFFER unasked = {.max = TLS_SOCKET_READ_BYTES};
        rc = tls_socket_read(s, s->greeting != NULL ? s->greeting : &unasked, e);
        if (rc == MILL_EDOWN) {
            error_prefix(e, "no TLS handshake; does the port have TLS? ");
        }
        rc = rc != 0 ? rc : flush(s, e);
    }
    return rc;
}

void tls_socket_close(struct tls_socket *s)
{
    if (s->session != NULL) { /* close_notify or an alert, if the socket takes it at once */
        tls_session_end_output(s->session);
        const struct buffer *output = tls_session_output(s->session);
        (void)send(s->fd, output->data, output->size, MSG_NOSIGNAL);
    }
    tls_session_destroy(s->session);
    tls_context_close(s->context);
}
