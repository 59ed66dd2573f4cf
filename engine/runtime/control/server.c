#include "runtime/control/server.h"

#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/check.h"
#include "base/limits.h"
#include "base/log.h"
#include "base/memory.h"
#include "pipeline/data/msgpack.h"
#include "pipeline/data/pack.h"
#include "runtime/control/frame.h"
#include "runtime/control/socket.h"

#define READ_BYTES ((size_t)16 << 10)
#define BACKLOG    128

/* One more place than clients may be served: the last place tells further clients to try later. */
#define CALLS (LIMIT_CONTROL_CLIENTS + 1)

/* A client, and its request. */
struct control_call {
    uv_pipe_t pipe;
    struct control_server *server;
    struct buffer in;   /* the bytes of its next request so far */
    const char *method; /* of its last request */
    const char *waits;  /* what the client was last told that it waits for; or NULL */
    bool is_open;       /* the pipe is not closed yet */
    bool is_asked;      /* a request waits for its answer */
    bool has_asked;     /* at some time */
    uint64_t since_ms;  /* loop time since which the server waits for this client */
};

struct control_server {
    struct control_options options;
    control_explain_fn explain;
    struct control_socket socket;
    uv_pipe_t pipe;
    uv_timer_t timer;
    bool has_waiting; /* libuv has a connection that had no place here */
    bool is_stopped;
    struct control_call calls[CALLS];
};

static uv_stream_t *stream_of(struct control_call *c)
{
    return (uv_stream_t *)&c->pipe;
}

static void accept_waiting(struct control_server *s);

/* --- closing --- */

static void on_closed(uv_handle_t *handle)
{
    struct control_call *c = handle->data;
    buffer_deinit(&c->in);
    c->is_open = false;
    accept_waiting(c->server);
}

static bool is_open(struct control_call *c)
{
    return c->is_open && !uv_is_closing((uv_handle_t *)&c->pipe);
}

static void hang_up(struct control_call *c)
{
    if (is_open(c)) {
        uv_close((uv_handle_t *)&c->pipe, on_closed);
    }
}

/* Whether a client has taken too long to read, to finish its request, or to begin its first. */
static bool is_late(struct control_call *c, uint64_t now_ms)
{
    bool must_read = uv_stream_get_write_queue_size(stream_of(c)) > 0;
    bool must_write = !c->is_asked && (c->in.size > 0 || !c->has_asked);
    return (must_read || must_write) && now_ms - c->since_ms >= c->server->options.wait_ms;
}

static const char *explain(const struct control_call *c)
{
    const struct control_server *s = c->server;
    return s->explain == NULL || c->method == NULL ? NULL
                                                   : s->explain(s->options.context, c->method);
}

static void on_timer(uv_timer_t *timer)
{
    struct control_server *s = timer->data;
    bool is_idle = true;
    for (size_t i = 0; i < CALLS; i++) {
        struct control_call *c = &s->calls[i];
        if (c->is_open && is_late(c, uv_now(s->options.loop))) {
            hang_up(c);
        }
        if (is_open(c) && c->is_asked && explain(c) != c->waits) {
            control_progress(c, "");
        }
        is_idle = is_idle && !c->is_open;
    }
    if (is_idle) {
        uv_timer_stop(timer);
    }
}

/* --- answers --- */

/* A frame on its way to a client. */
struct sending {
    uv_write_t write;
    struct buffer frame;
};

static void destroy_sending(struct sending *x)
{
    buffer_deinit(&x->frame);
    memory_free(x);
}

static void on_written(uv_write_t *write, int status)
{
    struct control_call *c = write->handle->data;
    (void)status; /* reading tells when a connection has failed */
    c->since_ms = uv_now(write->handle->loop);
    destroy_sending(write->data);
}

static struct sending *begin_frame(uint32_t name_count, const char *name)
{
    struct sending *x = memory_zero(1, sizeof *x);
    x->write.data = x;
    buffer_init(&x->frame, LIMIT_CONTROL_ANSWER_BYTES + CONTROL_HEADER_BYTES);
    control_frame_begin(&x->frame);
    pack_map(&x->frame, name_count);
    pack_name(&x->frame, name);
    return x;
}

/* Sends a complete frame. libuv writes at once what the client's socket takes, and the rest when it
 * takes more. */
static void send_frame(struct control_call *c, struct sending *x)
{
    int rc = control_frame_end(&x->frame);
    check(rc == 0);
    size_t unsent = is_open(c) ? uv_stream_get_write_queue_size(stream_of(c)) : 0;
    uv_buf_t bytes = uv_buf_init(x->frame.data, (unsigned)x->frame.size);
    if (unsent == 0) {
        c->since_ms = uv_now(c->server->options.loop);
    }
    if (!is_open(c) || unsent > LIMIT_CONTROL_ANSWER_BYTES ||
        uv_write(&x->write, stream_of(c), &bytes, 1, on_written) != 0) {
        hang_up(c);
        destroy_sending(x);
    }
}

static void send_error(struct control_call *c, const struct error *e)
{
    struct sending *x = begin_frame(2, "error");
    pack_name(&x->frame, e->message);
    pack_number(&x->frame, "exit", error_exit_code(e->code));
    send_frame(c, x);
}

bool control_call_has_left(struct control_call *call)
{
    return !is_open(call);
}

void control_progress(struct control_call *call, const char *text)
{
    call->waits = explain(call);
    struct sending *x = begin_frame(call->waits == NULL ? 1 : 2, "progress");
    pack_name(&x->frame, text);
    if (call->waits != NULL) {
        pack_text(&x->frame, "waits", call->waits);
    }
    send_frame(call, x);
}

void control_server_tell(struct control_server *s, const char *method, const char *text)
{
    for (size_t i = 0; i < CALLS && s != NULL && !s->is_stopped; i++) {
        struct control_call *c = &s->calls[i];
        if (is_open(c) && c->is_asked && c->method != NULL && strcmp(c->method, method) == 0) {
            control_progress(c, text);
        }
    }
}

static void send_value(struct control_call *c, const struct buffer *value)
{
    struct sending *x = begin_frame(1, "answer");
    struct error e;
    size_t size = 0;
    if (value->failed || buffer_append(&x->frame, value->data, value->size) != 0) {
        error_set(&e, MILL_ELIMIT, "the answer has more than %llu MiB",
                  LIMIT_CONTROL_ANSWER_BYTES / MIB);
    } else if (msgpack_scan(x->frame.data + CONTROL_HEADER_BYTES,
                            x->frame.size - CONTROL_HEADER_BYTES, &size) != 0) {
        error_set(&e, MILL_ELIMIT, CONTROL_TOO_DEEP); /* no client would take it for a frame */
    } else {
        send_frame(c, x);
        return;
    }
    destroy_sending(x);
    send_error(c, &e);
}

void control_answer(struct control_call *call, const struct buffer *value, const struct error *e)
{
    check(call->is_asked);
    if (e != NULL) {
        send_error(call, e);
    } else {
        send_value(call, value);
    }
    call->is_asked = false;
    accept_waiting(call->server);
}

/* --- requests --- */

/* Tells the client why it cannot be served, and hangs up. */
static void reject(struct control_call *c, const char *why)
{
    struct error e;
    error_set(&e, MILL_EREFUSED, "%s", why);
    send_error(c, &e);
    hang_up(c);
}

static void reply(struct control_call *c, const struct control_method *method, struct slice request)
{
    struct error e;
    OWNED_BUFFER answer = {.max = LIMIT_CONTROL_ANSWER_BYTES};
    int rc = method->reply(c->server->options.context, request, &answer, &e);
    control_answer(c, &answer, rc == 0 ? NULL : &e);
}

static void run_method(struct control_call *c, struct slice request)
{
    const struct control_options *o = &c->server->options;
    struct slice wanted = pack_find_text(request, "verb", "");
    const struct control_method *method = o->methods;
    while (method->name != NULL && !slice_is(wanted, method->name)) {
        method++;
    }
    c->is_asked = c->has_asked = true;
    if (method->name == NULL) {
        struct error e;
        error_set(&e, MILL_EINVAL, "the job does not know the request \"%.*s\"",
                  (int)(wanted.size < 64 ? wanted.size : 64), wanted.data);
        control_answer(c, NULL, &e);
        return;
    }
    c->method = method->name;
    if (method->reply != NULL) {
        reply(c, method, request);
        return;
    }
    method->run(o->context, c, request);
    if (c->is_asked) {
        control_progress(c, ""); /* tells the client that the job has its request */
    }
}

static void take_request(struct control_call *c)
{
    struct control_frame frame;
    int rc = control_frame_find(buffer_slice(&c->in), LIMIT_CONTROL_REQUEST_BYTES, &frame);
    if (rc == 0) {
        return;
    }
    if (rc == MILL_ELIMIT) {
        reject(c, "the request is too large, or is not valid");
    } else if (rc < 0) {
        reject(c, "this is not a request");
    } else if (frame.version != CONTROL_VERSION) {
        reject(c, "the job runs in another version of tidemill");
    } else if (frame.size < c->in.size) {
        reject(c, "send one request at a time");
    } else {
        run_method(c, frame.map);
        buffer_clear(&c->in);
    }
}

static void on_wanted(uv_handle_t *handle, size_t size, uv_buf_t *buffer)
{
    (void)size;
    struct control_call *c = handle->data;
    int rc = buffer_reserve(&c->in, READ_BYTES);
    check(rc == 0);
    *buffer = uv_buf_init(c->in.data + c->in.size, (unsigned)READ_BYTES);
}

static void on_read(uv_stream_t *stream, ssize_t n, const uv_buf_t *buffer)
{
    struct control_call *c = stream->data;
    (void)buffer;
    if (n < 0) {
        hang_up(c);
    } else if (n > 0 && c->is_asked) {
        reject(c, "send one request at a time");
    } else if (n > 0) {
        c->since_ms = c->in.size == 0 ? uv_now(stream->loop) : c->since_ms;
        c->in.size += (size_t)n;
        take_request(c);
        accept_waiting(c->server);
    }
}

/* --- clients --- */

static int descriptor_of(struct control_call *c)
{
    uv_os_fd_t fd = -1;
    (void)!uv_fileno((uv_handle_t *)&c->pipe, &fd); /* a later call on -1 fails */
    return fd;
}

static bool is_own_user(struct control_call *c)
{
    struct ucred who = {0};
    socklen_t size = sizeof who;
    return getsockopt(descriptor_of(c), SOL_SOCKET, SO_PEERCRED, &who, &size) == 0 &&
           (who.uid == geteuid() || who.uid == 0);
}

/* The client may have left already: the loop accepts many connections before it reads from any. */
static bool is_leaving(struct control_call *c)
{
    char byte = 0;
    if (c->is_asked || !is_open(c)) {
        return !c->is_asked;
    }
    ssize_t size = recv(descriptor_of(c), &byte, 1, MSG_PEEK);
    if (size == 0) {
        hang_up(c);
    }
    return size >= 0; /* on_read looks again after a request that was not read yet */
}

/* @return NULL: no place is free now, but one will be soon */
static struct control_call *find_place(struct control_server *s)
{
    bool is_soon = false;
    for (size_t i = 0; i < CALLS; i++) {
        struct control_call *c = &s->calls[i];
        bool is_free = !c->is_open && !c->is_asked;
        if (is_free && (i < LIMIT_CONTROL_CLIENTS || !is_soon)) {
            return c;
        }
        is_soon = is_soon || is_leaving(c);
    }
    return NULL;
}

static void begin_client(struct control_server *s, struct control_call *c)
{
    *c = (struct control_call){.server = s, .is_open = true, .since_ms = uv_now(s->options.loop)};
    buffer_init(&c->in, LIMIT_CONTROL_REQUEST_BYTES + CONTROL_HEADER_BYTES + READ_BYTES);
    int rc = uv_pipe_init(s->options.loop, &c->pipe, 0);
    check(rc == 0);
    c->pipe.data = c;
    if (uv_accept((uv_stream_t *)&s->pipe, stream_of(c)) != 0 ||
        uv_read_start(stream_of(c), on_wanted, on_read) != 0) {
        hang_up(c);
    } else if (!is_own_user(c)) {
        reject(c, "the job belongs to another user");
    } else if (c == &s->calls[CALLS - 1]) {
        reject(c, "the job has too many clients; try again later");
    }
}

/* libuv accepts no other connection until the waiting connection is taken. */
static void accept_waiting(struct control_server *s)
{
    struct control_call *c = s->has_waiting && !s->is_stopped ? find_place(s) : NULL;
    if (c != NULL) {
        s->has_waiting = false;
        begin_client(s, c);
    }
}

static void on_connection(uv_stream_t *pipe, int status)
{
    struct control_server *s = pipe->data;
    if (status == 0) {
        s->has_waiting = true;
        accept_waiting(s);
        if (!uv_is_active((uv_handle_t *)&s->timer)) {
            uv_timer_start(&s->timer, on_timer, s->options.wait_ms / 4, s->options.wait_ms / 4);
        }
    }
}

/* --- the server --- */

struct control_server *control_server_create(const char *folder,
                                             const struct control_options *options)
{
    struct control_socket socket;
    struct error e;
    if (control_socket_bind(&socket, folder, &e) != 0) {
        log_info("%s; only signals control this job", e.message);
        return NULL;
    }
    struct control_server *s = memory_zero(1, sizeof *s);
    s->options = *options;
    s->socket = socket;
    uv_timer_init(options->loop, &s->timer);
    uv_pipe_init(options->loop, &s->pipe, 0);
    s->timer.data = s->pipe.data = s;
    int rc = uv_pipe_open(&s->pipe, socket.fd);
    check(rc == 0);
    rc = uv_listen((uv_stream_t *)&s->pipe, BACKLOG, on_connection);
    check(rc == 0);
    return s;
}

void control_server_explain(struct control_server *s, control_explain_fn fn)
{
    if (s != NULL) {
        s->explain = fn;
    }
}

void control_server_stop(struct control_server *s)
{
    if (s == NULL || s->is_stopped) {
        return;
    }
    s->is_stopped = true;
    control_socket_remove(&s->socket);
    uv_close((uv_handle_t *)&s->pipe, NULL);
    uv_close((uv_handle_t *)&s->timer, NULL);
    for (size_t i = 0; i < CALLS; i++) {
        hang_up(&s->calls[i]);
    }
}

void control_server_destroy(struct control_server *s)
{
    memory_free(s);
}
