/*
 * libmicrohttpd has an epoll descriptor, which our loop watches. A connection whose request is
 * complete is suspended until it has an answer. `serve` is called after the library has returned,
 * so it may do anything, even stop the listener.
 *
 * With TLS the library does not listen: it gets its connections from tls_relay.h.
 *
 * The library drops a client that has half-closed its connection, if it reads before it writes the
 * answer. It does that after a resume, unless the connection was suspended one round after the
 * request was complete. So we wait for that round.
 */
#include "pipeline/receive/http_serve.h"

#include <errno.h>
#include <microhttpd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/queue.h>
#include <unistd.h>

#include "base/buffer.h"
#include "base/check.h"
#include "base/file.h"
#include "base/limits.h"
#include "base/log.h"
#include "base/machine/library.h"
#include "base/memory.h"
#include "pipeline/receive/tls_relay.h"

#define BACKLOG            128
#define STREAM_BLOCK_BYTES (16 * KIB)
#define LAST_ROUNDS        4 /* of the library at a stop: resume, answer, headers, body */

#define PLAIN_ANSWER                                                                               \
    "HTTP/1.1 400 Bad Request\r\nConnection: close\r\nContent-Type: text/plain\r\n"                \
    "Content-Length: 36\r\n\r\nthis port needs TLS; write https://\n"

/* clang-format off */
#define MHD_FUNCTIONS(X, p)                                                                        \
    X(p, add_response_header) X(p, create_response_from_buffer_with_free_callback)                 \
    X(p, create_response_from_callback) X(p, destroy_response) X(p, get_daemon_info)               \
    X(p, get_timeout) X(p, lookup_connection_value) X(p, queue_response) X(p, resume_connection)   \
    X(p, run) X(p, start_daemon) X(p, stop_daemon) X(p, suspend_connection)                        \
    X(p, get_connection_values) X(p, get_connection_info) X(p, add_connection)
/* clang-format on */

static struct {
    MHD_FUNCTIONS(LIBRARY_POINTER, MHD_)
} mhd;

static const char *const names[] = {MHD_FUNCTIONS(LIBRARY_NAME, MHD_) NULL};
static struct library library = {
    .file = "libmicrohttpd.so.12", .package = "libmicrohttpd12", .names = names, .functions = &mhd};

struct http_call {
    struct http_listener *listener;
    struct MHD_Connection *connection;
    LIST_ENTRY(http_call) in_all;
    STAILQ_ENTRY(http_call) in_ready;
    const char *method;
    const char *path;
    struct buffer body;
    bool is_crowded_out; /**< its body was dropped, because other bodies fill the memory */
    bool is_complete;    /**< the library has reported the body's end once */
    bool is_suspended;

    unsigned status;
    const char *header[2];         /**< name and value */
    struct MHD_Response *response; /**< until the library takes it */

    struct buffer written;       /**< to a stream */
    size_t sent;                 /**< bytes of `written` that the library has taken */
    void (*on_end)(void *owner); /**< NULL after http_stream_end */
    void *owner;
};

/* A connection without TLS, whose first bytes have not come yet. */
struct newcomer {
    LIST_ENTRY(newcomer) in_all;
    int fd; /* -1: bytes have come, and the newcomer is not in the list */
};

struct http_listener {
    struct http_listen_options options;
    uint32_t port;
    struct tls_relay *relay;  /**< NULL: plain text */
    const char *next_subject; /**< while the library takes a connection of the relay */
    uint32_t connections;
    LIST_HEAD(, newcomer) newcomers;
    struct MHD_Daemon *daemon;
    uv_poll_t poll;
    uv_timer_t timer;
    LIST_HEAD(, http_call) all;
    STAILQ_HEAD(, http_call) ready; /**< complete, and not served yet */
    size_t body_bytes;              /**< of all calls */
    bool has_work;                  /**< the library needs another round */
    bool has_complete;              /**< the next round suspends a call */
    bool is_stopped;
};

/* --- the loop --- */

static void on_timer(uv_timer_t *timer);

/* Never 0 ms: libuv would run such a timer again and again without polling. */
static void set_timer(struct http_listener *l)
{
    MHD_UNSIGNED_LONG_LONG ms = 0;
    if (!l->is_stopped && (l->has_work || mhd.get_timeout(l->daemon, &ms) == MHD_YES)) {
        uv_timer_start(&l->timer, on_timer, ms > 0 ? ms : 1, 0);
    }
}

static void forget_newcomer(struct newcomer *n)
{
    if (n->fd >= 0) {
        LIST_REMOVE(n, in_all);
        n->fd = -1;
    }
}

/* The library would close a client that begins TLS, and tell nobody. */
static void look_at_newcomers(struct http_listener *l)
{
    for (struct newcomer *n = LIST_FIRST(&l->newcomers), *next = NULL; n != NULL; n = next) {
        char first[TLS_HELLO_BYTES];
        ssize_t size = recv(n->fd, first, sizeof first, MSG_PEEK);
        next = LIST_NEXT(n, in_all);
        if (size > 0 && tls_is_hello((struct slice){first, (size_t)size})) {
            l->options.refuse_tls(l->options.context);
            shutdown(n->fd, SHUT_RDWR);
        }
        if (size >= 0) {
            forget_newcomer(n);
        }
    }
}

static void run(struct http_listener *l)
{
    look_at_newcomers(l);
    l->has_work = l->has_complete = false;
    mhd.run(l->daemon);
    if (l->has_complete) { /* the timer would take a millisecond */
        l->has_complete = false;
        mhd.run(l->daemon);
        l->has_work |= l->has_complete;
    }
    while (!l->is_stopped && !STAILQ_EMPTY(&l->ready)) {
        struct http_call *call = STAILQ_FIRST(&l->ready);
        STAILQ_REMOVE_HEAD(&l->ready, in_ready);
        l->options.serve(l->options.context, call);
    }
    set_timer(l);
}

static void on_timer(uv_timer_t *timer)
{
    run(timer->data);
}

static void on_poll(uv_poll_t *poll, int status, int events)
{
    (void)status, (void)events;
    run(poll->data);
}

static void suspend(struct http_call *call)
{
    call->is_suspended = true;
    mhd.suspend_connection(call->connection);
}

static void resume(struct http_call *call)
{
    if (call->is_suspended) {
        call->is_suspended = false;
        mhd.resume_connection(call->connection);
        call->listener->has_work = true;
        set_timer(call->listener);
    }
}

/* --- answers --- */

static void respond(struct http_call *call, unsigned status, const char *type,
                    struct MHD_Response *response)
{
    check(call->status == 0 && response != NULL);
    mhd.add_response_header(response, "Content-Type", type);
    for (const char *const *h = call->listener->options.headers; h != NULL && *h != NULL; h += 2) {
        mhd.add_response_header(response, h[0], h[1]);
    }
    if (call->header[0] != NULL) {
        mhd.add_response_header(response, call->header[0], call->header[1]);
    }
    call->status = status;
    call->response = response;
    resume(call);
}

void http_answer_header(struct http_call *call, const char *name, const char *value)
{
    call->header[0] = name;
    call->header[1] = value;
}

void http_answer(struct http_call *call, unsigned status, const char *type, struct slice body)
{
    char *copy = memory_copy(body.size > 0 ? body.data : "", body.size);
    respond(call, status, type,
            mhd.create_response_from_buffer_with_free_callback(body.size, copy, memory_free));
}

void http_answer_line(struct http_call *call, unsigned status, const char *format, ...)
{
    char line[ERROR_MESSAGE_BYTES_MAX];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(line, sizeof line, format, arguments);
    va_end(arguments);
    size_t size = strlen(line);
    line[size] = '\n';
    http_answer(call, status, "text/plain; charset=utf-8", (struct slice){line, size + 1});
}

static ssize_t on_stream_room(void *context, uint64_t position, char *room, size_t room_size)
{
    struct http_call *call = context;
    (void)position;
    size_t left = call->written.size - call->sent;
    if (left == 0 && (call->listener->is_stopped || call->on_end == NULL)) {
        return MHD_CONTENT_READER_END_OF_STREAM;
    }
    if (left == 0) {
        suspend(call);
        return 0;
    }
    size_t size = left < room_size ? left : room_size;
    memcpy(room, call->written.data + call->sent, size);
    call->sent += size;
    return (ssize_t)size;
}

void http_stream_begin(struct http_call *call, const char *type, void (*on_end)(void *owner),
                       void *owner)
{
    call->on_end = on_end;
    call->owner = owner;
    respond(call, MHD_HTTP_OK, type,
            mhd.create_response_from_callback(MHD_SIZE_UNKNOWN, STREAM_BLOCK_BYTES, on_stream_room,
                                              call, NULL));
}

bool http_stream_is_idle(const struct http_call *call)
{
    return call->sent == call->written.size;
}

void http_stream_write(struct http_call *call, struct slice bytes)
{
    check(http_stream_is_idle(call));
    buffer_deinit(&call->written);
    buffer_init(&call->written, bytes.size);
    call->sent = 0;
    int rc = buffer_append(&call->written, bytes.data, bytes.size);
    check(rc == 0);
    resume(call);
}

void http_stream_end(struct http_call *call)
{
    call->on_end = NULL;
    resume(call);
}

/* --- requests --- */

const char *http_method(const struct http_call *call)
{
    return call->method;
}

const char *http_path(const struct http_call *call)
{
    return call->path;
}

const char *http_header(const struct http_call *call, const char *name)
{
    return mhd.lookup_connection_value(call->connection, MHD_HEADER_KIND, name);
}

const char *http_argument(const struct http_call *call, const char *name)
{
    return mhd.lookup_connection_value(call->connection, MHD_GET_ARGUMENT_KIND, name);
}

struct visitor {
    http_visit_fn visit;
    void *context;
};

static enum MHD_Result on_value(void *context, enum MHD_ValueKind kind, const char *name,
                                const char *value)
{
    const struct visitor *v = context;
    (void)kind;
    v->visit(v->context, name, value != NULL ? value : "");
    return MHD_YES;
}

void http_each_header(const struct http_call *call, http_visit_fn visit, void *context)
{
    mhd.get_connection_values(call->connection, MHD_HEADER_KIND, on_value,
                              &(struct visitor){visit, context});
}

void http_each_argument(const struct http_call *call, http_visit_fn visit, void *context)
{
    mhd.get_connection_values(call->connection, MHD_GET_ARGUMENT_KIND, on_value,
                              &(struct visitor){visit, context});
}

const char *http_subject(const struct http_call *call)
{
    return call->listener->options.tls == NULL
               ? NULL
               : mhd.get_connection_info(call->connection, MHD_CONNECTION_INFO_SOCKET_CONTEXT)
                     ->socket_context;
}

struct slice http_body(const struct http_call *call)
{
    return (struct slice){call->body.size > 0 ? call->body.data : "", call->body.size};
}

static void refuse_large(struct http_call *call)
{
    http_answer_line(call, 413, "the body is larger than %zu bytes", call->body.max);
}

static void refuse_stopped(struct http_call *call)
{
    http_answer_line(call, 503, "the job is stopping; try again later");
}

static void on_headers(struct http_call *call)
{
    struct http_listener *l = call->listener;
    LIST_INSERT_HEAD(&l->all, call, in_all);
    call->body.max = l->options.body_bytes_max;
    if (l->options.admit != NULL && !l->is_stopped) {
        l->options.admit(l->options.context, call);
    }
    const char *length = http_header(call, "Content-Length");
    if (call->status == 0 && length != NULL && strtoull(length, NULL, 10) > call->body.max) {
        refuse_large(call);
    }
}

static void drop_body(struct http_call *call)
{
    call->listener->body_bytes -= call->body.size;
    buffer_deinit(&call->body);
}

/* The library takes no answer in the middle of a body, so the excess is dropped. */
static void on_body_bytes(struct http_call *call, const char *bytes, size_t size)
{
    struct http_listener *l = call->listener;
    if (call->is_crowded_out || call->body.failed || buffer_append(&call->body, bytes, size) != 0) {
        return;
    }
    l->body_bytes += size;
    if (l->body_bytes > LIMIT_HTTP_BODIES * l->options.body_bytes_max) {
        call->is_crowded_out = true;
        drop_body(call);
    }
}

static void refuse_crowded(struct http_call *call)
{
    static const char why[] = "too many large requests at once";
    log_warn_once(why, "port %u: %s; some senders are told to try again later",
                  http_listener_port(call->listener), why);
    http_answer_header(call, "Retry-After", "1");
    http_answer_line(call, 503, "%s; try again later", why);
}

static void on_body_end(struct http_call *call)
{
    if (call->body.failed) {
        refuse_large(call);
    } else if (call->is_crowded_out) {
        refuse_crowded(call);
    } else if (call->listener->is_stopped) {
        refuse_stopped(call);
    } else if (!call->is_complete) {
        /* If the call were suspended in this round, the library would read first after the resume,
         * and drop a client that has closed its half of the connection, without the answer. */
        call->is_complete = call->listener->has_complete = true;
    } else {
        suspend(call);
        STAILQ_INSERT_TAIL(&call->listener->ready, call, in_ready);
    }
}

static enum MHD_Result hand_over_response(struct http_call *call)
{
    enum MHD_Result result = mhd.queue_response(call->connection, call->status, call->response);
    mhd.destroy_response(call->response);
    call->response = NULL;
    return result;
}

/* A client may name the whole URL, as it would to a proxy (RFC 9112, 3.2.2). */
static const char *path_of(const char *target)
{
    if (strncasecmp(target, "http://", strlen("http://")) != 0 &&
        strncasecmp(target, "https://", strlen("https://")) != 0) {
        return target;
    }
    const char *path = strchr(strstr(target, "//") + 2, '/');
    return path != NULL ? path : "/";
}

/* The library calls this for the headers, each portion of the body, its end, and after a resume. */
/* NOLINTNEXTLINE(readability-function-size): the library chose the parameters */
static enum MHD_Result on_request(void *context, struct MHD_Connection *connection,
                                  const char *path, const char *method, const char *version,
                                  const char *bytes, size_t *size, void **slot)
{
    struct http_call *call = *slot;
    (void)version;
    if (call == NULL) {
        call = *slot = memory_alloc(sizeof *call);
        *call = (struct http_call){
            .listener = context, .connection = connection, .method = method, .path = path_of(path)};
        on_headers(call);
    } else if (*size > 0) {
        on_body_bytes(call, bytes, *size);
        *size = 0;
    } else if (call->status == 0 && !call->is_suspended) {
        on_body_end(call);
    }
    return call->response != NULL ? hand_over_response(call) : MHD_YES;
}

static void on_request_end(void *context, struct MHD_Connection *connection, void **slot,
                           enum MHD_RequestTerminationCode why)
{
    struct http_call *call = *slot;
    (void)context, (void)connection, (void)why;
    if (call == NULL) {
        return;
    }
    if (call->on_end != NULL) {
        call->on_end(call->owner);
    }
    if (call->response != NULL) {
        mhd.destroy_response(call->response);
    }
    LIST_REMOVE(call, in_all);
    drop_body(call);
    buffer_deinit(&call->written);
    memory_free(call);
    *slot = NULL;
}

/* At its limit of clients, the library accepts again only in the round after a client has left.
 * @param slot  with TLS the client's subject; else its newcomer */
static void on_connection(void *context, struct MHD_Connection *connection, void **slot,
                          enum MHD_ConnectionNotificationCode what)
{
    struct http_listener *l = context;
    bool is_closed = what == MHD_CONNECTION_NOTIFY_CLOSED;
    l->has_work |= is_closed;
    l->connections = is_closed ? l->connections - 1 : l->connections + 1;
    if (l->relay != NULL) {
        tls_relay_count_served(l->relay, l->connections);
        memory_free(*slot);
        *slot = is_closed ? NULL : memory_text(l->next_subject);
    } else if (!is_closed && l->options.refuse_tls != NULL) {
        struct newcomer *n = *slot = memory_alloc(sizeof *n);
        n->fd = mhd.get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd;
        LIST_INSERT_HEAD(&l->newcomers, n, in_all);
    } else if (*slot != NULL) {
        forget_newcomer(*slot);
        memory_free(*slot);
    }
}

/* If the library fails, it closes the socket, which the relay sees. */
static void on_secured(void *context, int fd, const struct sockaddr *address, socklen_t size,
                       const char *subject)
{
    struct http_listener *l = context;
    l->next_subject = subject;
    (void)mhd.add_connection(l->daemon, fd, address, size);
    l->next_subject = NULL;
}

static size_t keep_escapes(void *context, struct MHD_Connection *connection, char *text)
{
    (void)context, (void)connection;
    return strlen(text);
}

/* --- the listener --- */

/* The library could open the socket, but would not say why it failed.
 * @return a socket, or an error code */
static int open_socket(const char *host, uint32_t port, struct error *e)
{
    struct sockaddr_storage address = {0};
    if (uv_ip4_addr(host, (int)port, (struct sockaddr_in *)&address) != 0 &&
        uv_ip6_addr(host, (int)port, (struct sockaddr_in6 *)&address) != 0) {
        return error_set(e, MILL_EINVAL, "cannot listen on %s: give an IP address, not a name",
                         host);
    }
    int yes = 1;
    int fd = socket(address.ss_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd >= 0 && setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes) == 0 &&
        bind(fd, (struct sockaddr *)&address, sizeof address) == 0 && listen(fd, BACKLOG) == 0) {
        return fd;
    }
    int rc = error_set_system(e, errno, "cannot listen on port %u of %s", port, host);
    file_close(fd);
    return rc;
}

static uint32_t port_of(int fd)
{
    union {
        struct sockaddr any;
        struct sockaddr_in v4;
        struct sockaddr_in6 v6;
    } address = {.v6 = {0}};
    getsockname(fd, &address.any, &(socklen_t){sizeof address});
    return ntohs(address.any.sa_family == AF_INET6 ? address.v6.sin6_port : address.v4.sin_port);
}

/* @param fd  -1: the daemon does not listen */
static struct MHD_Daemon *start_daemon(struct http_listener *l, int fd)
{
    unsigned flags =
        MHD_USE_EPOLL | MHD_ALLOW_SUSPEND_RESUME | (fd < 0 ? MHD_USE_NO_LISTEN_SOCKET : 0);
    /* clang-format off */
    return mhd.start_daemon(flags, 0, NULL, NULL, on_request, l,
                            MHD_OPTION_CONNECTION_LIMIT, l->options.clients_max,
                            MHD_OPTION_CONNECTION_TIMEOUT, LIMIT_HTTP_SILENCE_S,
                            MHD_OPTION_NOTIFY_COMPLETED, on_request_end, l,
                            MHD_OPTION_NOTIFY_CONNECTION, on_connection, l,
                            MHD_OPTION_UNESCAPE_CALLBACK, keep_escapes, l,
                            fd < 0 ? MHD_OPTION_END : MHD_OPTION_LISTEN_SOCKET, fd,
                            MHD_OPTION_END);
    /* clang-format on */
}

static void join_loop(struct http_listener *l)
{
    int fd = mhd.get_daemon_info(l->daemon, MHD_DAEMON_INFO_EPOLL_FD)->epoll_fd;
    int rc = uv_poll_init(l->options.loop, &l->poll, fd);
    check(rc == 0);
    uv_timer_init(l->options.loop, &l->timer);
    l->poll.data = l->timer.data = l;
    uv_poll_start(&l->poll, UV_READABLE, on_poll);
}

int http_listen(struct http_listener **listener, const struct http_listen_options *options,
                struct error *e)
{
    *listener = NULL;
    int rc = library_load(&library, e);
    if (rc != 0) {
        file_close(options->socket != 0 ? options->socket : -1);
        return rc;
    }
    int fd = options->socket != 0 ? options->socket : open_socket(options->host, options->port, e);
    if (fd < 0) {
        return fd;
    }
    struct http_listener *l = memory_zero(1, sizeof *l);
    l->options = *options;
    STAILQ_INIT(&l->ready);
    l->port = port_of(fd);
    l->daemon = start_daemon(l, options->tls != NULL ? -1 : fd);
    if (l->daemon == NULL) {
        if (options->tls != NULL) {
            close(fd);
        }
        memory_free(l);
        return error_set(e, MILL_EFAILED, "libmicrohttpd cannot start a server");
    }
    if (options->tls != NULL) {
        l->relay = tls_relay_open(&(struct tls_relay_options){
            options->loop, options->tls, fd, options->clients_max, PLAIN_ANSWER, on_secured, l});
    }
    join_loop(l);
    *listener = l;
    return 0;
}

uint32_t http_listener_port(const struct http_listener *l)
{
    return l->port;
}

void http_listener_stop(struct http_listener *l)
{
    if (l == NULL || l->is_stopped) {
        return;
    }
    l->is_stopped = true;
    uv_close((uv_handle_t *)&l->poll, NULL);
    uv_close((uv_handle_t *)&l->timer, NULL);
    for (struct http_call *c = LIST_FIRST(&l->all); c != NULL; c = LIST_NEXT(c, in_all)) {
        if (c->is_suspended && c->status == 0) {
            refuse_stopped(c);
        }
        resume(c);
    }
    for (int i = 0; i < LAST_ROUNDS; i++) {
        tls_relay_flush(l->relay);
        mhd.run(l->daemon);
    }
    mhd.stop_daemon(l->daemon);
    tls_relay_flush(l->relay);
    tls_relay_close(l->relay);
}

void http_listener_destroy(struct http_listener *l)
{
    memory_free(l);
}
