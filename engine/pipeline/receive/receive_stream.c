#include "pipeline/receive/receive_stream.h"

#include <string.h>

#include "base/backoff.h"
#include "base/check.h"
#include "base/memory.h"
#include "pipeline/source/received/receiver_source.h"

#define NO_TLS_LINE      "tidemill: this port has no TLS\n"
#define UNSENT_BYTES_MAX ((size_t)256 * KIB) /* of TLS, for a peer that does not read */

static void on_read(uv_stream_t *stream, ssize_t n, const uv_buf_t *buffer);

/* --- sending --- */

/* @return how many bytes the socket has taken; negative if it is full or broken */
static int try_to_send(struct stream_peer *p, struct slice bytes)
{
    /* uv_buf_t has no const; the bytes are only read. */
    union {
        const char *in;
        char *out;
    } data = {.in = bytes.data};
    uv_buf_t buffer = uv_buf_init(data.out, (unsigned)bytes.size);
    return uv_try_write(&p->uv.stream, &buffer, 1);
}

static void on_sent(uv_write_t *request, int status)
{
    (void)status; /* a read finds the error */
    memory_free(request);
}

/* A long chain of certificates may not fit into a new socket. The rest is sent later.
 * @return false: too much waits */
static bool send_tls_output(struct stream_peer *p)
{
    struct buffer *output = tls_session_output(p->tls);
    p->was_answered = p->was_answered || output->size > 0;
    int sent = output->size == 0 ? 0 : try_to_send(p, buffer_slice(output));
    buffer_drop(output, sent > 0 ? (size_t)sent : 0);
    if (output->size > 0) {
        uv_write_t *request = memory_alloc(sizeof *request + output->size);
        uv_buf_t rest = uv_buf_init((char *)(request + 1), (unsigned)output->size);
        memcpy(rest.base, output->data, output->size);
        if (uv_write(request, &p->uv.stream, &rest, 1, on_sent) != 0) {
            memory_free(request);
        }
    }
    buffer_trim(output, 0);
    return uv_stream_get_write_queue_size(&p->uv.stream) <= UNSENT_BYTES_MAX;
}

bool stream_peer_send(struct stream_peer *p, struct slice bytes)
{
    if (p->tls != NULL) {
        return tls_session_send(p->tls, bytes) && send_tls_output(p);
    }
    return try_to_send(p, bytes) == (int)bytes.size;
}

/* --- peers --- */

struct stream_peer *stream_peer_create(struct stream_set *s)
{
    struct stream_peer *p = memory_zero(1, sizeof *p);
    p->set = s;
    p->since_ms = uv_now(s->x->all->options.loop);
    return p;
}

static void on_closed(uv_handle_t *handle)
{
    struct stream_peer *p = handle->data;
    memory_free(p->head);
    memory_free(p->state);
    memory_free(p);
}

static void unlist(struct stream_peer *p)
{
    if (p->link != NULL) {
        *p->link = p->next;
        if (p->next != NULL) {
            p->next->link = p->link;
        }
        p->link = NULL;
        p->set->count--;
    }
}

void stream_peer_close(struct stream_peer *p)
{
    if (p->link != NULL && p->set->protocol != NULL) {
        p->set->protocol->end(p);
    }
    unlist(p);
    if (p->tls != NULL) {
        tls_session_end_output(p->tls);
        (void)send_tls_output(p);
        tls_session_destroy(p->tls);
        p->tls = NULL;
    }
    p->uv.handle.data = p;
    if (!uv_is_closing(&p->uv.handle)) {
        uv_close(&p->uv.handle, on_closed);
    }
}

void stream_peer_refuse(struct stream_peer *p, const char *line)
{
    (void)stream_peer_send(p, slice_of(line)); /* the peer is closed anyway */
    stream_peer_close(p);
}

bool stream_peer_is_in_handshake(const struct stream_peer *p)
{
    return p->tls != NULL && !tls_session_was_open(p->tls);
}

static void on_wanted(uv_handle_t *handle, size_t size, uv_buf_t *buffer)
{
    (void)size;
    struct stream_peer *p = handle->data;
    size_t room = LIMIT_RECEIVE_BYTES - (p->tls != NULL ? TLS_CARRY_BYTES : 0);
    *buffer = uv_buf_init(p->set->bytes, (unsigned)room);
}

static void read_on(struct stream_peer *p)
{
    int rc = uv_read_start(&p->uv.stream, on_wanted, on_read);
    if (rc != 0 && rc != UV_EALREADY) {
        on_read(&p->uv.stream, rc, NULL);
    }
}

void stream_peer_begin(struct stream_peer *p)
{
    struct stream_set *s = p->set;
    p->uv.handle.data = p;
    p->next = s->peers;
    if (p->next != NULL) {
        p->next->link = &p->next;
    }
    p->link = &s->peers;
    s->peers = p;
    s->count++;
    p->number = ++s->begun;
    if (s->protocol != NULL) {
        p->state = memory_zero(1, s->protocol->state_size);
        s->protocol->begin(p);
    }
    if (s->admit == NULL) {
        p->lines = line_receiver_begin(s->x->lines);
    }
    if (p->tls != NULL) {
        (void)send_tls_output(p); /* a client speaks first */
    }
    if (!s->is_paused) {
        read_on(p);
    }
}

/* --- pausing --- */

static void pause_all(struct stream_set *s)
{
    s->is_paused = true;
    for (struct stream_peer *p = s->peers; p != NULL; p = p->next) {
        uv_read_stop(&p->uv.stream);
    }
}

static void resume_all(struct stream_set *s)
{
    s->is_paused = false;
    for (struct stream_peer *p = s->peers; p != NULL && !s->is_paused;) {
        struct stream_peer *next = p->next;
        read_on(p);
        p = next;
    }
}

static uint64_t unread(const struct stream_set *s)
{
    return receiver_log_text_end(s->x->log) - receiver_source_handed(s->x->source);
}

static void on_retry(uv_timer_t *timer)
{
    struct stream_set *s = timer->data;
    s->rest_epoch = UINT64_MAX; /* try now, not only after a commit */
    stream_set_update(s);
    receiver_received(s->x);
}

/* The log has no room for what this peer has sent. */
static void wait_with(struct stream_set *s, struct stream_peer *p, const struct error *e)
{
    if (e->code != MILL_ELIMIT && e->code != MILL_ENOSPC) {
        receiver_failed(s->x, e);
        return;
    }
    s->waiting = p;
    s->rest_epoch = s->x->all->epoch;
    pause_all(s);
    receiver_blocked(s->x, e);
    uv_timer_start(&s->retry, on_retry, BACKOFF_DISK_FULL_MS, 0);
}

/* --- bytes --- */

void stream_peer_end(struct stream_peer *p)
{
    struct stream_set *s = p->set;
    if (s->may_end != NULL && !s->may_end(p)) {
        return;
    }
    struct error e = {0};
    bool has_sent = p->has_sent;
    if (p->lines != NULL && line_receiver_end(s->x->lines, p->lines, &e) != 0) {
        p->must_end = true;
        wait_with(s, p, &e);
        return;
    }
    p->lines = NULL;
    stream_peer_close(p);
    if (s->disconnected != NULL) {
        s->disconnected(s, has_sent);
    }
}

static void take(struct stream_peer *p, const char *bytes, size_t size)
{
    struct stream_set *s = p->set;
    struct error e = {0};
    size_t taken = 0;
    p->has_sent = true;
    if (line_receiver_take(s->x->lines, p->lines, bytes, size, &taken, &e) != 0) {
        s->rest = memory_copy(bytes + taken, size - taken);
        s->rest_size = size - taken;
        wait_with(s, p, &e);
    } else if (receiver_is_full(s->x)) {
        pause_all(s);
    }
}

static void decode(struct stream_peer *p, struct slice bytes)
{
    struct slice lines = p->set->protocol->decode(p, bytes);
    if (lines.size > 0) {
        take(p, lines.data, lines.size);
    }
    receiver_received(p->set->x);
}

static void take_plain(struct stream_peer *p, const char *bytes, size_t size)
{
    struct stream_set *s = p->set;
    if (p->lines == NULL) {
        size_t used = s->admit(p, bytes, size);
        if (used == SIZE_MAX) {
            return;
        }
        bytes += used;
        size -= used;
    }
    if (s->protocol != NULL) {
        decode(p, (struct slice){bytes, size});
    } else if (size > 0) {
        take(p, bytes, size);
        receiver_received(s->x);
    }
}

/* The end of a session may come in one read with lines for which the log has no room. */
static void end_if_tls_has(struct stream_peer *p)
{
    struct stream_set *s = p->set;
    if (p->tls == NULL || tls_session_state(p->tls) < TLS_ENDED || s->waiting == p) {
        return;
    }
    if (tls_session_got_plain_text(p->tls)) {
        static const char line[] = "tidemill: this port needs TLS\n";
        (void)try_to_send(p, (struct slice){line, sizeof line - 1});
    }
    if (tls_session_state(p->tls) == TLS_FAILED) {
        struct error e;
        tls_session_failure(p->tls, &e);
        s->broken(p, e.message);
    }
    stream_peer_end(p);
}

/* @param bytes  empty: the input has ended */
static void take_encrypted(struct stream_peer *p, struct slice bytes)
{
    struct stream_set *s = p->set;
    bool was_in_handshake = stream_peer_is_in_handshake(p);
    buffer_clear(&s->plain);
    if (bytes.size > 0) {
        tls_session_receive(p->tls, bytes, &s->plain);
    }
    if (bytes.size == 0 || !send_tls_output(p)) {
        tls_session_end_input(p->tls);
    }
    if (was_in_handshake && !stream_peer_is_in_handshake(p)) {
        p->since_ms = uv_now(p->uv.handle.loop);
        s->secured(p);
    }
    if (s->plain.size > 0) {
        take_plain(p, s->plain.data, s->plain.size);
    }
    if (p->tls != NULL && tls_session_state(p->tls) >= TLS_ENDED) {
        end_if_tls_has(p);
        receiver_received(s->x);
    }
}

static void on_read(uv_stream_t *stream, ssize_t n, const uv_buf_t *buffer)
{
    struct stream_peer *p = stream->data;
    struct stream_set *s = p->set;
    if (n == 0) {
        return;
    }
    check(n < 0 || buffer != NULL);
    struct slice bytes = n < 0 ? (struct slice){NULL, 0} : (struct slice){buffer->base, (size_t)n};
    bool is_hello = s->refuses_tls && !p->was_read && tls_is_hello(bytes) &&
                    settings_text(&s->x->settings, "frame") == NULL; /* a frame has any bytes */
    p->was_read = true;
    if (p->tls != NULL) {
        take_encrypted(p, bytes);
    } else if (is_hello) {
        receiver_refused(s->x, STREAM_NO_TLS);
        (void)stream_peer_send(p, slice_of(NO_TLS_LINE));
        stream_peer_end(p);
    } else if (n < 0) {
        stream_peer_end(p);
        receiver_received(s->x);
    } else {
        take_plain(p, bytes.data, bytes.size);
    }
    /* The peer's next connection begins with a frame again. */
    if (!uv_is_closing(&p->uv.handle) && p->lines != NULL && s->waiting == NULL &&
        line_receiver_is_lost(s->x->lines, p->lines)) {
        stream_peer_end(p);
    }
}

/* Offer the waiting peer's input to the log again. */
static void try_again(struct stream_set *s)
{
    struct stream_peer *p = s->waiting;
    char *rest = s->rest;
    size_t size = s->rest_size;
    s->waiting = NULL;
    s->rest = NULL;
    s->rest_size = 0;
    if (p->must_end) {
        stream_peer_end(p);
    } else {
        take(p, rest, size);
        end_if_tls_has(p);
    }
    memory_free(rest);
    if (s->waiting == NULL) {
        struct error good = {0};
        uv_timer_stop(&s->retry);
        receiver_blocked(s->x, &good);
    }
}

void stream_set_update(struct stream_set *s)
{
    if (s->x->is_held) {
        pause_all(s);
        return;
    }
    if (s->waiting != NULL && s->rest_epoch != s->x->all->epoch) {
        try_again(s);
    }
    if (s->is_paused && s->waiting == NULL && unread(s) < s->x->all->unread_max / 2) {
        resume_all(s);
    }
}

/* --- the set --- */

void stream_set_init(struct stream_set *s, struct receiver *x)
{
    *s = (struct stream_set){.x = x};
    s->bytes = memory_alloc(LIMIT_RECEIVE_BYTES);
    s->plain.max = LIMIT_RECEIVE_BYTES;
    uv_timer_init(x->all->options.loop, &s->retry);
    s->retry.data = s;
}

void stream_set_stop(struct stream_set *s)
{
    uv_timer_stop(&s->retry);
    s->waiting = NULL;
    while (s->peers != NULL) {
        stream_peer_close(s->peers);
    }
    stream_set_deinit(s); /* the job may go on for long without this set */
}

void stream_set_deinit(struct stream_set *s)
{
    memory_free(s->rest);
    memory_free(s->bytes);
    s->rest = s->bytes = NULL;
    buffer_deinit(&s->plain);
}
