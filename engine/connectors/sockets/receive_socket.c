/*
 * A TCP connection that the job makes: socket_text_stream. When the connection fails or ends, it is
 * made again after 100 ms; the wait doubles up to 10 s until data arrives. A lost connection is
 * logged once, not each attempt. With `tls` a connection counts once its handshake has succeeded.
 *
 * With --once the connection is read until the server closes it, for one interval at most.
 */
#include <inttypes.h>
#include <stdio.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/wait_clock.h"
#include "pipeline/receive/receive_stream.h"
#include "pipeline/receive/receiver.h"
#include "pipeline/receive/tls_server.h"
#include "pipeline/receive/wait_timer.h"
#include "pipeline/source/received/receiver_source.h"

#define WAIT_MS_MIN 100
#define WAIT_MS_MAX 10000
#define KEEPALIVE_S 60

struct receive_socket {
    struct receiver base;
    struct stream_set set;
    struct tls_context *tls;  /* NULL: plain text */
    struct error tls_failure; /* of the connection that is ending; code 0: no failure */
    uv_timer_t timer;         /* to give up a handshake */
    struct wait_timer retry;  /* to connect again */
    uv_getaddrinfo_t resolve; /* in use while is_resolving */
    uv_connect_t connect;     /* in use while `peer` is set */
    struct addrinfo *addresses;
    struct addrinfo *address; /* the address being tried */
    struct stream_peer *peer; /* the peer being connected */
    uint32_t attempt;         /* waits since data arrived */
    bool is_open;             /* started and not stopped */
    bool is_resolving;
    bool said_down;
};

static struct receive_socket *of(struct receiver *x)
{
    return (struct receive_socket *)x;
}

static void resolve(struct receive_socket *s);

static void connect_again(void *context)
{
    resolve(context);
}

static void forget_addresses(struct receive_socket *s)
{
    if (s->addresses != NULL) {
        uv_freeaddrinfo(s->addresses);
    }
    s->addresses = s->address = NULL;
}

/* There is no connection: try again in a while. */
static void wait(struct receive_socket *s, const char *why)
{
    forget_addresses(s);
    if (!s->is_open) {
        return;
    }
    if (!s->said_down) {
        s->said_down = true;
        log_warn("%s: %s; connecting again", s->base.name, why);
    }
    uint32_t wait_ms = wait_clock_backoff_ms(WAIT_MS_MIN, WAIT_MS_MAX, s->attempt++);
    wait_timer_start(&s->retry, wait_ms);
}

static void fail(struct receive_socket *s, const char *why)
{
    if (s->is_open) {
        outage_note(&s->base.source->outage, "%s: %s", s->base.name, why);
    }
    wait(s, why);
}

static void try_address(struct receive_socket *s, int last_error);

static void count_as_connected(struct receive_socket *s)
{
    outage_end_soon(&s->base.source->outage);
    if (s->said_down) {
        s->said_down = false;
        log_info("%s: connected", s->base.name);
    }
}

static void secured(struct stream_peer *p)
{
    uv_timer_stop(&of(p->set->x)->timer);
    count_as_connected(of(p->set->x));
}

static void broken(struct stream_peer *p, const char *why)
{
    error_set(&of(p->set->x)->tls_failure, MILL_EIO, "%s", why);
}

static void on_handshake_late(uv_timer_t *timer)
{
    struct receive_socket *s = timer->data;
    if (!s->set.is_paused) {
        broken(s->set.peers, "the server has not finished the TLS handshake in 10 s");
        stream_peer_end(s->set.peers);
    }
}

static void begin_tls(struct receive_socket *s, struct stream_peer *p)
{
    struct error e;
    if (tls_context_renew(s->tls, clock_now_ms(&clock_machine), &e) < 0) {
        log_warn_once(e.message, "%s: %s; it keeps using the previous TLS files", s->base.name,
                      e.message);
    }
    p->tls = tls_session_create(s->tls, settings_text(&s->base.settings, "host"));
    uv_timer_start(&s->timer, on_handshake_late, TLS_HANDSHAKE_MS, TLS_HANDSHAKE_MS);
}

static void on_connected(uv_connect_t *request, int status)
{
    struct receive_socket *s = request->data;
    struct stream_peer *p = s->peer;
    if (!s->is_open) {
        return; /* the receiver is being closed */
    }
    s->peer = NULL;
    if (status != 0) {
        stream_peer_close(p);
        s->address = s->address->ai_next;
        try_address(s, status);
        return;
    }
    forget_addresses(s);
    if (s->tls != NULL) {
        begin_tls(s, p);
    } else {
        count_as_connected(s);
    }
    uv_tcp_keepalive(&p->uv.tcp, 1, KEEPALIVE_S);
    stream_peer_begin(p);
}

static void try_address(struct receive_socket *s, int last_error)
{
    if (s->address == NULL) {
        char why[160];
        snprintf(why, sizeof why, "cannot connect: %s", uv_strerror(last_error));
        fail(s, why);
        return;
    }
    s->peer = stream_peer_create(&s->set);
    int rc = uv_tcp_init(s->timer.loop, &s->peer->uv.tcp);
    check(rc == 0);
    s->connect.data = s;
    rc = uv_tcp_connect(&s->connect, &s->peer->uv.tcp, s->address->ai_addr, on_connected);
    if (rc != 0) {
        stream_peer_close(s->peer);
        s->peer = NULL;
        s->address = s->address->ai_next;
        try_address(s, rc);
    }
}

static void on_resolved(uv_getaddrinfo_t *request, int status, struct addrinfo *addresses)
{
    struct receive_socket *s = request->data;
    s->is_resolving = false;
    s->addresses = s->address = addresses;
    if (!s->is_open) {
        forget_addresses(s);
    } else if (status != 0) {
        char why[160];
        snprintf(why, sizeof why, "cannot find the host: %s", uv_strerror(status));
        fail(s, why);
    } else {
        try_address(s, UV_EADDRNOTAVAIL);
    }
}

static void resolve(struct receive_socket *s)
{
    char port[8];
    const struct settings *settings = &s->base.settings;
    struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_protocol = IPPROTO_TCP};
    snprintf(port, sizeof port, "%" PRIu64, settings_count(settings, "port"));
    s->resolve.data = s;
    s->is_resolving = true;
    outage_expect(&s->base.source->outage);
    int rc = uv_getaddrinfo(s->timer.loop, &s->resolve, on_resolved,
                            settings_text(settings, "host"), port, &hints);
    if (rc != 0) {
        on_resolved(&s->resolve, rc, NULL);
    }
}

/* The connection has ended. */
static void disconnected(struct stream_set *set, bool has_sent)
{
    struct receive_socket *s = of(set->x);
    struct error why = s->tls_failure;
    error_clear(&s->tls_failure);
    uv_timer_stop(&s->timer);
    if (s->base.all->options.once_ms > 0) {
        if (why.code != 0) {
            log_warn("%s: %s", s->base.name, why.message);
        }
        receiver_source_end_input(s->base.source);
        return;
    }
    if (has_sent) {
        s->attempt = 0;
        outage_end(&s->base.source->outage);
    }
    (has_sent ? wait : fail)(s, why.code != 0 ? why.message : "the connection has ended");
}

static int start(struct receiver *base, struct error *e)
{
    struct receive_socket *s = of(base);
    struct tls_files files = tls_files_of(&base->settings);
    if (settings_flag(&base->settings, "tls") &&
        tls_context_open(&s->tls, &files, TLS_CLIENT, clock_now_ms(&clock_machine), e) != 0) {
        return error_prefix(e, "%s: ", base->name);
    }
    stream_set_init(&s->set, base);
    s->set.secured = secured;
    s->set.broken = broken;
    s->set.disconnected = disconnected;
    uv_timer_init(base->all->options.loop, &s->timer);
    s->timer.data = s;
    wait_timer_init(&s->retry, s->timer.loop, connect_again, s);
    s->attempt = 0;
    s->is_open = true;
    outage_end(&base->source->outage); /* clear the outage of a receiver with other settings */
    resolve(s);
    return 0;
}

static void update(struct receiver *base)
{
    stream_set_update(&of(base)->set);
}

static void stop(struct receiver *base)
{
    struct receive_socket *s = of(base);
    if (!s->is_open) {
        return;
    }
    s->is_open = false;
    wait_timer_stop(&s->retry);
    uv_timer_stop(&s->timer);
    bool is_connecting = s->is_resolving || s->peer != NULL ||
                         (s->set.peers != NULL && stream_peer_is_in_handshake(s->set.peers));
    if (base->all->options.once_ms > 0 && !s->said_down && is_connecting) {
        log_warn("%s: cannot connect: there is no answer yet", base->name);
    }
    if (s->is_resolving) {
        uv_cancel(
            (uv_req_t *)&s->resolve); /* if too late to cancel, on_resolved drops the result */
    }
    if (s->peer != NULL) {
        stream_peer_close(s->peer); /* on_connected is called with UV_ECANCELED */
        s->peer = NULL;
    }
    stream_set_stop(&s->set);
}

static void deinit(struct receiver *base)
{
    struct receive_socket *s = of(base);
    forget_addresses(s);
    stream_set_deinit(&s->set);
    tls_context_close(s->tls);
}

const struct receiver_ops receiver_socket = {
    .name = "socket",
    .size = sizeof(struct receive_socket),
    .start = start,
    .update = update,
    .save = receiver_save_lines,
    .stop = stop,
    .deinit = deinit,
};
