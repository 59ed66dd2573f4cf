/*
 * listen("syslog://..."): messages over TCP and UDP, on one port. Each message becomes a line of
 * JSON before it goes into the log, because its time may depend on when it came
 * (formats/logs/syslog.h).
 *
 * UDP cannot make a sender wait. While the log has no room, datagrams stay in the kernel's buffer;
 * the kernel counts the datagrams that it drops, and we report them.
 *
 * With TLS (RFC 5425) datagrams are still read, but only to report that they are refused.
 */
#include <errno.h>
#include <inttypes.h>
#include <linux/sock_diag.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/log.h"
#include "connectors/sockets/receive_listen.h"
#include "formats/logs/syslog.h"
#include "formats/logs/syslog_frames.h"
#include "pipeline/receive/http_guard.h"

#define KERNEL_BUFFER_BYTES (8 * MIB) /* net.core.rmem_max may allow less */
#define DATAGRAMS_AT_ONCE   1024
#define DROPS_REPORT_MS     10000
#define LINES_BYTES_MAX     (128 * LIMIT_RECEIVE_BYTES) /* two bytes can become a line of 170 */

struct receive_syslog {
    struct receive_listen listen;
    struct time_zone zone;
    struct buffer converted; /* a message */
    struct buffer tcp_lines;
    struct buffer udp_lines; /* these lines wait while the log has no room */
    uv_poll_t poll;
    int fd; /* for UDP, while has_socket */
    bool has_socket;
    uint32_t drops; /* the drops that were reported */
    uint64_t next_report_ms;
};

struct sender {
    struct syslog_frames frames;
};

static struct receive_syslog *of(struct receiver *x)
{
    return (struct receive_syslog *)x;
}

/* --- messages --- */

/* Remove the token and the blank after it. @return false: the message is refused */
static bool take_token(struct receive_syslog *s, struct slice *message)
{
    const char *token = s->listen.token;
    size_t size = token == NULL ? 0 : strlen(token) + 1;
    if (token != NULL && (message->size < size || !token_matches(token, message->data, size - 1) ||
                          message->data[size - 1] != ' ')) {
        receiver_refused(&s->listen.base, "a message does not begin with the token and a space");
        return false;
    }
    *message = slice_after(*message, size);
    return true;
}

/* RFC 5424 puts a byte order mark before a text that is UTF-8. */
static struct slice convert(struct receive_syslog *s, struct slice message)
{
    struct recoder *recoder = s->listen.base.recoder;
    bool is_utf8 =
        recoder == NULL || memmem(message.data, message.size, " \xef\xbb\xbf", 4) != NULL;
    return is_utf8 ? message : recoder_convert(recoder, message, &s->converted);
}

static struct syslog_arrival arrival_from(const struct receive_syslog *s, const char *address)
{
    return (struct syslog_arrival){address, clock_now_ms(&clock_machine), s->zone, false};
}

/* --- TCP --- */

static void begin_sender(struct stream_peer *p)
{
    struct sender *sender = p->state;
    const char *token = of(p->set->x)->listen.token;
    sender->frames.first = *(token != NULL ? token : "<");
    sender->frames.has_lines = token != NULL; /* every message begins with the token */
    sender->frames.message.max = LIMIT_SYSLOG_BYTES_MAX;
}

static struct slice decode(struct stream_peer *p, struct slice bytes)
{
    struct receive_syslog *s = of(p->set->x);
    struct sender *sender = p->state;
    struct syslog_arrival arrival = arrival_from(s, p->address);
    buffer_trim(&s->tcp_lines, 8 * LIMIT_RECEIVE_BYTES);
    while (syslog_frames_take(&sender->frames, &bytes)) {
        struct slice message = buffer_slice(&sender->frames.message);
        arrival.is_truncated = sender->frames.message.failed;
        if (arrival.is_truncated) {
            receiver_refused(p->set->x,
                             "a message is longer than 64 KiB; only its beginning is kept");
        }
        if (message.size > 0 && take_token(s, &message)) {
            p->is_admitted = true;
            syslog_add_line(&s->tcp_lines, convert(s, message), &arrival);
        }
        buffer_clear(&sender->frames.message);
    }
    receiver_make_utf8(p->set->x, &s->tcp_lines);
    return buffer_slice(&s->tcp_lines);
}

/* An unfinished message becomes a dead letter. */
static void end_sender(struct stream_peer *p)
{
    struct receiver *x = p->set->x;
    struct sender *sender = p->state;
    struct slice unfinished = buffer_slice(&sender->frames.message);
    struct received_record record = {.kind = RECEIVED_BROKEN, .connection = p->number};
    struct error e = {0};
    if (unfinished.size > 0 && !x->is_forgotten && take_token(of(x), &unfinished) &&
        unfinished.size > 0 &&
        receiver_log_append(x->log, &record, unfinished.data, unfinished.size, &e) != 0) {
        log_warn("%s; an unfinished message of %s is lost", e.message, p->address);
    }
    buffer_deinit(&sender->frames.message);
}

/* --- UDP --- */

/* @return false: no datagram is waiting */
static bool read_datagram(struct receive_syslog *s)
{
    char *bytes = s->listen.set.bytes;
    struct sockaddr_storage from;
    ssize_t size = recvfrom(s->fd, bytes, LIMIT_SYSLOG_BYTES_MAX, 0, (struct sockaddr *)&from,
                            &(socklen_t){sizeof from});
    struct slice message = {bytes, (size_t)size};
    if (size > 0 && s->listen.tls != NULL) {
        receiver_refused(&s->listen.base, "a message came over UDP, which has no TLS; send over "
                                          "TCP with TLS, or listen without tls on another port");
    } else if (size > 0 && take_token(s, &message)) {
        char address[INET6_ADDRSTRLEN] = "";
        uv_ip_name((struct sockaddr *)&from, address, sizeof address);
        struct syslog_arrival arrival = arrival_from(s, address);
        syslog_add_line(&s->udp_lines, convert(s, message), &arrival);
    }
    return size >= 0;
}

/* @return false: the log has no room */
static bool store_datagrams(struct receive_syslog *s)
{
    bool is_stored =
        receiver_append(&s->listen.base, 0, buffer_slice(&s->udp_lines), (struct slice){NULL, 0});
    if (is_stored) {
        buffer_clear(&s->udp_lines);
    }
    return is_stored;
}

static void on_datagrams(uv_poll_t *poll, int status, int events)
{
    struct receive_syslog *s = poll->data;
    (void)status, (void)events;
    int left = DATAGRAMS_AT_ONCE;
    while (left > 0 && s->udp_lines.size < LIMIT_RECEIVE_BYTES && read_datagram(s)) {
        left--;
    }
    receiver_make_utf8(&s->listen.base, &s->udp_lines);
    if (!store_datagrams(s)) {
        uv_poll_stop(poll);
    }
    receiver_received(&s->listen.base);
}

static void report_drops(struct receive_syslog *s)
{
    uint32_t info[SK_MEMINFO_VARS] = {0};
    getsockopt(s->fd, SOL_SOCKET, SO_MEMINFO, info, &(socklen_t){sizeof info});
    if (info[SK_MEMINFO_DROPS] != s->drops) {
        log_warn("%s: %" PRIu32
                 " messages over UDP are lost, because they came faster than the job "
                 "took them; send over TCP, or raise net.core.rmem_max",
                 s->listen.base.name, info[SK_MEMINFO_DROPS] - s->drops);
    }
    s->drops = info[SK_MEMINFO_DROPS];
    s->next_report_ms = uv_now(s->poll.loop) + DROPS_REPORT_MS;
}

/* Opens the UDP socket on the address of the TCP socket. */
static int open_socket(struct receive_syslog *s, struct error *e)
{
    struct sockaddr_storage address = {0};
    uv_tcp_getsockname(&s->listen.uv.tcp, (struct sockaddr *)&address, &(int){sizeof address});
    s->fd = socket(address.ss_family, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (s->fd >= 0 && bind(s->fd, (struct sockaddr *)&address, sizeof address) == 0 &&
        uv_poll_init(s->listen.uv.handle.loop, &s->poll, s->fd) == 0) {
        setsockopt(s->fd, SOL_SOCKET, SO_RCVBUF, &(int){KERNEL_BUFFER_BYTES}, sizeof(int));
        s->has_socket = true;
        s->poll.data = s;
        uv_poll_start(&s->poll, UV_READABLE, on_datagrams);
        return 0;
    }
    int rc = error_set_system(e, errno, "cannot listen for UDP on %s", s->listen.base.name);
    file_close(s->fd);
    return rc;
}

/* --- the kind --- */

static int check_token(const struct receive_listen *l, struct error *e)
{
    if (l->token != NULL && l->token[strspn(l->token, "0123456789")] == '\0') {
        return error_set(e, MILL_EINVAL,
                         "%s: a token of digits looks like the size of a message; add a letter",
                         l->base.name);
    }
    return 0;
}

static int start(struct receiver *base, struct error *e)
{
    static const struct stream_protocol protocol = {sizeof(struct sender), begin_sender, decode,
                                                    end_sender};
    struct receive_syslog *s = of(base);
    const char *zone = settings_text(&base->settings, "zone");
    if (zone != NULL && !time_zone_load(zone, &s->zone)) {
        return error_set(e, MILL_ESCRIPT, "%s: cannot load the zone %s", base->name, zone);
    }
    s->tcp_lines.max = s->udp_lines.max = LINES_BYTES_MAX;
    s->converted.max = RECODER_GROWTH_MAX * LIMIT_SYSLOG_BYTES_MAX;
    int rc = listen_start(base, &protocol, e);
    rc = rc != 0 ? rc : check_token(&s->listen, e);
    rc = rc != 0 ? rc : open_socket(s, e);
    if (rc == 0) {
        listen_announce(base);
    }
    return rc;
}

static void update(struct receiver *base)
{
    struct receive_syslog *s = of(base);
    if (base->is_held || receiver_is_full(base) || !store_datagrams(s)) {
        uv_poll_stop(&s->poll);
    } else if (!uv_is_active((uv_handle_t *)&s->poll)) {
        uv_poll_start(&s->poll, UV_READABLE, on_datagrams);
    }
    if (uv_now(s->poll.loop) >= s->next_report_ms) {
        report_drops(s);
    }
    listen_update(base);
}

static void stop(struct receiver *base)
{
    struct receive_syslog *s = of(base);
    if (s->has_socket) {
        s->has_socket = false;
        report_drops(s);
        uv_close((uv_handle_t *)&s->poll, NULL);
        close(s->fd);
    }
    if (s->udp_lines.size > 0) {
        log_warn("%s: the messages over UDP that waited for room in the log are lost", base->name);
    }
    listen_stop(base);
    buffer_deinit(&s->converted);
    buffer_deinit(&s->tcp_lines);
    buffer_deinit(&s->udp_lines);
}

const struct receiver_ops receiver_syslog = {
    .name = "syslog",
    .size = sizeof(struct receive_syslog),
    .start = start,
    .update = update,
    .stop = stop,
    .deinit = listen_deinit,
    .has_protocol = true,
    .has_clients = true,
};
