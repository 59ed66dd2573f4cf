/* net.tcp: sockets, with or without TLS. The Lua half cuts what they receive into lines. */
#include <errno.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/file.h"
#include "connectors/lua/net_calls.h"
#include "pipeline/client/tcp.h"
#include "pipeline/client/tls/tls_socket.h"

#define RECEIVE_STEP_MS 50

struct net_socket {
    char *host;
    struct timeout timeout;
    struct tls_socket wire; /* without TLS it has no session */
    struct buffer received;
};

static void close_socket(struct net_socket **place)
{
    struct net_socket *s = *place;
    if (s == NULL) {
        return;
    }
    tls_socket_close(&s->wire);
    file_close(s->wire.fd);
    buffer_deinit(&s->received);
    memory_free(s->host);
    memory_free(s);
    *place = NULL;
}

void net_close_sockets(struct net *n)
{
    for (size_t i = 0; i < LIMIT_NET_CONNECTIONS; i++) {
        close_socket(&n->sockets[i]);
    }
}

/* The Lua half passes only sockets that are open. */
static struct net_socket **take_socket(struct net *n, struct slice *given)
{
    size_t number = (size_t)tuple_take_number(given);
    check(number < LIMIT_NET_CONNECTIONS && n->sockets[number] != NULL);
    return &n->sockets[number];
}

/* The message of client/timeout.h speaks of a database. */
static int name_timeout(const struct net_socket *s, int64_t since_us, int rc, struct error *e)
{
    bool is_late = rc == MILL_EDOWN && timeout_check(&s->timeout, since_us, NULL) == MILL_EDOWN;
    return is_late ? error_set(e, rc, "the server has not answered for %g s",
                               (double)s->timeout.timeout_ms / 1000)
                   : rc;
}

static int judge_errno(struct error *e)
{
    bool goes_on = errno == EAGAIN || errno == EINTR;
    return goes_on ? 0 : error_set(e, MILL_EDOWN, "%s", strerror(errno));
}

int net_connect(struct net *n, struct slice given, struct buffer *into, struct error *e)
{
    uint32_t number = 0;
    while (number < LIMIT_NET_CONNECTIONS && n->sockets[number] != NULL) {
        number++;
    }
    if (number == LIMIT_NET_CONNECTIONS) {
        return error_set(e, MILL_ELIMIT,
                         "%u sockets are open already; close each, or keep one in net.state",
                         number);
    }
    struct net_socket *s = n->sockets[number] = memory_zero(1, sizeof *s);
    s->host = memory_text(tuple_take(&given).data);
    const char *port = tuple_take(&given).data;
    s->timeout = (struct timeout){(int64_t)tuple_take_number(&given), n->is_stopped};
    s->wire = (struct tls_socket){.fd = -1, .timeout = &s->timeout, .greeting = &s->received};
    buffer_init(&s->received, TLS_SOCKET_READ_BYTES);
    s->wire.fd = tcp_connect(s->host, port, &s->timeout, &(int){0}, e);
    if (s->wire.fd < 0) {
        close_socket(&n->sockets[number]);
        return e->code;
    }
    setsockopt(s->wire.fd, SOL_SOCKET, SO_KEEPALIVE, &(int){1}, sizeof(int));
    tuple_add_number(into, number);
    return 0;
}

int net_start_tls(struct net *n, struct slice given, struct buffer *into, struct error *e)
{
    (void)into;
    struct net_socket *s = *take_socket(n, &given);
    if (s->wire.context != NULL) {
        return error_set(e, MILL_EINVAL, "the socket has TLS already");
    }
    struct tls_files files = {.ca = tuple_take_optional(&given)};
    files.certificate = tuple_take_optional(&given);
    files.key = tuple_take_optional(&given);
    int64_t since_us = clock_elapsed_us();
    return name_timeout(s, since_us, tls_socket_open(&s->wire, &files, s->host, e), e);
}

static int write_plain(const struct net_socket *s, struct slice bytes, struct error *e)
{
    int rc = 0;
    for (size_t at = 0; rc == 0 && at < bytes.size;) {
        ssize_t size = send(s->wire.fd, bytes.data + at, bytes.size - at, MSG_NOSIGNAL);
        if (size >= 0) {
            at += (size_t)size;
        } else if ((rc = judge_errno(e)) == 0) {
            rc = timeout_wait(&s->timeout, s->wire.fd, POLLOUT, e);
        }
    }
    return rc;
}

int net_write(struct net *n, struct slice given, struct buffer *into, struct error *e)
{
    (void)into;
    struct net_socket *s = *take_socket(n, &given);
    struct slice bytes = tuple_take(&given);
    int64_t since_us = clock_elapsed_us();
    int rc =
        s->wire.session != NULL ? tls_socket_write(&s->wire, bytes, e) : write_plain(s, bytes, e);
    return name_timeout(s, since_us, rc, e);
}

static int read_plain(struct net_socket *s, struct error *e)
{
    (void)!buffer_reserve(&s->received, s->received.max);
    ssize_t size = recv(s->wire.fd, s->received.data, s->received.max, 0);
    if (size < 0) {
        return judge_errno(e);
    }
    s->received.size = (size_t)size;
    return size > 0 ? 0 : error_set(e, MILL_EDOWN, "the server has closed the connection");
}

static int read_within(struct net_socket *s, int ms, struct error *e)
{
    bool has_tls = s->wire.session != NULL;
    bool has_ended = has_tls && tls_session_state(s->wire.session) >= TLS_ENDED;
    if (!has_ended && poll(&(struct pollfd){.fd = s->wire.fd, .events = POLLIN}, 1, ms) <= 0) {
        return timeout_check(&(struct timeout){INT64_MAX, s->timeout.is_stopped}, 0, e);
    }
    return has_tls ? tls_socket_read(&s->wire, &s->received, e) : read_plain(s, e);
}

int net_receive(struct net *n, struct slice given, struct buffer *into, struct error *e)
{
    struct net_socket *s = *take_socket(n, &given);
    int64_t ms = (int64_t)tuple_take_number(&given);
    int64_t until_ms = clock_elapsed_us() / 1000 + ms;
    int rc = 0;
    for (bool has_time = true; rc == 0 && s->received.size == 0 && has_time; has_time = ms > 0) {
        rc = read_within(s, ms < RECEIVE_STEP_MS ? (int)ms : RECEIVE_STEP_MS, e);
        ms = until_ms - clock_elapsed_us() / 1000;
    }
    tuple_add(into, buffer_slice(&s->received));
    buffer_clear(&s->received);
    return rc;
}

int net_close(struct net *n, struct slice given, struct buffer *into, struct error *e)
{
    (void)into;
    (void)e;
    close_socket(take_socket(n, &given));
    return 0;
}
