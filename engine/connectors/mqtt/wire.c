#include "connectors/mqtt/wire.h"

#include <errno.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"
#include "pipeline/client/tcp.h"

#define STEP_MS      50
#define LONG_STEP_MS 60000
#define LINGER_US    1000000

int mqtt_wire_wait(const struct mqtt_wire *w, short events, int64_t until_us, struct error *e)
{
    struct pollfd wanted[] = {{.fd = w->fd, .events = events},
                              {.fd = w->stop_fd, .events = POLLIN}};
    int64_t step_ms = w->stop_fd < 0 ? STEP_MS : LONG_STEP_MS;
    while (w->timeout.is_stopped == NULL || !atomic_load(w->timeout.is_stopped)) {
        int64_t ms = (until_us - clock_elapsed_us() + 999) / 1000;
        ms = ms < 0 ? 0 : ms;
        if (poll(wanted, 2, (int)(ms < step_ms ? ms : step_ms)) > 0 && wanted[0].revents != 0) {
            return 1;
        }
        if (ms == 0) {
            return 0;
        }
    }
    return error_set(e, MILL_ESTOPPED, "stopped");
}

static int fail_as_silent(const struct mqtt_wire *w, struct error *e)
{
    return error_set(e, MILL_EDOWN, "the broker has not answered for %g s (option timeout)",
                     (double)w->timeout.timeout_ms / 1000);
}

int mqtt_wire_expect(const struct mqtt_wire *w, short events, int64_t since_us, struct error *e)
{
    int rc = mqtt_wire_wait(w, events, since_us + w->timeout.timeout_ms * 1000, e);
    if (rc == 0) {
        return fail_as_silent(w, e);
    }
    return rc == 1 ? 0 : rc;
}

/* @param cause  an errno; 0: the input has ended */
static int fail(struct mqtt_wire *w, int cause, struct error *e)
{
    w->is_hung_up = cause == 0 || cause == ECONNRESET || cause == EPIPE;
    return error_set(e, MILL_EDOWN, "%s",
                     w->is_hung_up ? "the broker has closed the connection" : strerror(cause));
}

static bool must_wait(void)
{
    return errno == EAGAIN || errno == EINTR;
}

int mqtt_wire_read(struct mqtt_wire *w, struct buffer *into, struct error *e)
{
    if (w->tls != NULL && tls_session_state(w->tls) >= TLS_ENDED) {
        return tls_session_state(w->tls) == TLS_FAILED ? tls_session_failure(w->tls, e)
                                                       : fail(w, 0, e);
    }
    char bytes[MQTT_WIRE_STEP_BYTES];
    ssize_t size = recv(w->fd, bytes, sizeof bytes, 0);
    if (size <= 0) {
        return size < 0 && must_wait() ? 0 : fail(w, size < 0 ? errno : 0, e);
    }
    w->heard_us = clock_elapsed_us();
    if (w->tls != NULL) {
        tls_session_receive(w->tls, (struct slice){bytes, (size_t)size}, into);
    } else {
        (void)!buffer_append(into, bytes, (size_t)size);
    }
    check(!into->failed);
    return 1;
}

static int send_all(struct mqtt_wire *w, struct slice bytes, struct error *e)
{
    int rc = 0;
    while (rc == 0 && bytes.size > 0) {
        ssize_t size = send(w->fd, bytes.data, bytes.size, MSG_NOSIGNAL);
        if (size >= 0) {
            bytes = (struct slice){bytes.data + size, bytes.size - (size_t)size};
            w->sent_us = clock_elapsed_us();
        } else if (must_wait()) {
            rc = mqtt_wire_expect(w, POLLOUT, clock_elapsed_us(), e);
        } else {
            rc = fail(w, errno, e);
        }
    }
    if (rc != 0) {
        shutdown(w->fd, SHUT_WR); /* nothing may follow half a packet */
    }
    return rc;
}

static int send_encrypted(struct mqtt_wire *w, struct error *e)
{
    struct buffer *output = tls_session_output(w->tls);
    int rc = send_all(w, buffer_slice(output), e);
    buffer_clear(output);
    return rc;
}

int mqtt_wire_write(struct mqtt_wire *w, struct slice bytes, struct error *e)
{
    if (w->tls == NULL) {
        return send_all(w, bytes, e);
    }
    int rc = 0;
    while (rc == 0 && bytes.size > 0) {
        size_t size = bytes.size < MQTT_WIRE_STEP_BYTES / 2 ? bytes.size : MQTT_WIRE_STEP_BYTES / 2;
        rc = tls_session_send(w->tls, (struct slice){bytes.data, size})
                 ? send_encrypted(w, e)
                 : tls_session_failure(w->tls, e);
        bytes = slice_after(bytes, size);
    }
    return rc;
}

/* --- opening and closing --- */

static int shake_hands(struct mqtt_wire *w, const char *host, struct error *e)
{
    w->tls = tls_session_create(w->context, host);
    int64_t since_us = clock_elapsed_us();
    int rc = send_encrypted(w, e);
    while (rc == 0 && !tls_session_was_open(w->tls)) {
        OWNED_BUFFER unasked = {.max = MQTT_WIRE_READ_BYTES}; /* a broker never speaks first */
        rc = mqtt_wire_read(w, &unasked, e);
        if (rc >= 0) {
            rc = rc == 1 ? send_encrypted(w, e) : mqtt_wire_expect(w, POLLIN, since_us, e);
        }
    }
    return rc == MILL_EDOWN ? error_prefix(e, "no TLS handshake; does the port have TLS? ") : rc;
}

int mqtt_wire_open(struct mqtt_wire *w, const struct mqtt_address *a, const struct tls_files *files,
                   struct error *e)
{
    mqtt_wire_close(w, false);
    error_clear(e);
    int cause = 0;
    int fd = tcp_connect(a->host, a->port, &w->timeout, &cause, e);
    if (fd == MILL_EDOWN && cause != 0) {
        return cause == ETIMEDOUT ? fail_as_silent(w, e) : fail(w, cause, e);
    }
    if (fd < 0) {
        return fd;
    }
    w->fd = fd;
    if (!a->has_tls) {
        return 0;
    }
    int rc = tls_context_open(&w->context, files, TLS_CLIENT, clock_now_ms(&clock_machine), e);
    return rc == 0 ? shake_hands(w, a->host, e) : rc;
}

/* Closing a socket with unread input resets the connection, and the broker would lose our last
 * acknowledgments. So read until the broker closes. */
static void linger(int fd)
{
    char bytes[MQTT_WIRE_STEP_BYTES];
    int64_t until_us = clock_elapsed_us() + LINGER_US;
    for (bool is_open = true; is_open && clock_elapsed_us() < until_us;) {
        (void)poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, STEP_MS);
        ssize_t size = recv(fd, bytes, sizeof bytes, 0);
        is_open = size > 0 || (size < 0 && must_wait());
    }
}

void mqtt_wire_close(struct mqtt_wire *w, bool lingers)
{
    if (w->fd >= 0) {
        if (lingers) {
            linger(w->fd);
        }
        close(w->fd);
    }
    tls_session_destroy(w->tls);
    tls_context_close(w->context);
    *w = (struct mqtt_wire){.timeout = w->timeout, .stop_fd = w->stop_fd, .fd = -1};
}
