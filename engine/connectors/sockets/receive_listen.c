/*
 * A listening socket: clients send lines over TCP or a unix socket.
 *
 * The setting `clients` limits the number of clients. With `token`, each client must send the token
 * as its first line within 10 seconds. A client that is refused gets a line that says why. The
 * first refusal is logged at once, and all refusals are counted when the job stops. TCP's keepalive
 * finds clients that vanished. With `tls`, the handshake comes first.
 *
 * A unix socket has mode 0600. It is removed when the job stops; a socket that an earlier job left
 * behind is removed first, if nobody listens on it.
 */
#include "connectors/sockets/receive_listen.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/check.h"
#include "base/file.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/secret.h"
#include "pipeline/receive/http_guard.h"

#define BACKLOG         128
#define KEEPALIVE_S     60
#define TOKEN_WAIT_MS   10000
#define LATE_POLL_MS    1000
#define TOKEN_BYTES_MAX 256
#define FILES_KEPT      512 /* descriptors for the store (256), inputs, outputs and logs */

static struct receive_listen *of(struct receiver *x)
{
    return (struct receive_listen *)x;
}

/* --- tokens --- */

static size_t deny(struct receive_listen *l, struct stream_peer *p)
{
    receiver_refused(&l->base, NULL);
    if (l->denied++ == 0) {
        log_warn("%s: a client did not send the token, and was closed", l->base.name);
    }
    stream_peer_refuse(p, "tidemill: the first line is not the token\n");
    return SIZE_MAX;
}

/* The first line may come in chunks. */
static size_t admit(struct stream_peer *p, const char *bytes, size_t size)
{
    struct receive_listen *l = of(p->set->x);
    const char *newline = memchr(bytes, '\n', size);
    size_t used = newline == NULL ? size : (size_t)(newline + 1 - bytes);
    if (p->head_size + used > TOKEN_BYTES_MAX + 2) {
        return deny(l, p);
    }
    p->head = memory_grow(p->head, p->head_size + used);
    memcpy(p->head + p->head_size, bytes, used);
    p->head_size += used;
    if (newline == NULL) {
        return used;
    }
    size_t length = p->head_size - 1;
    length -= length > 0 && p->head[length - 1] == '\r';
    if (!token_matches(l->token, p->head, length)) {
        return deny(l, p);
    }
    memory_free(p->head);
    p->head = NULL;
    p->lines = line_receiver_begin(l->base.lines);
    return used;
}

/* --- TLS --- */

static void secured(struct stream_peer *p)
{
    tls_server_count_handshake(of(p->set->x)->tls);
}

static void broken(struct stream_peer *p, const char *why)
{
    tls_server_report(of(p->set->x)->tls, p->address, why);
}

int listen_open_tls(const struct receiver *x, struct tls_server **server, struct error *e)
{
    struct tls_files files = tls_files_of(&x->settings);
    *server = NULL;
    if (!settings_flag(&x->settings, "tls")) {
        return 0;
    }
    int rc = tls_server_open(server, x->all->options.loop, x->name, &files, e);
    return rc == 0 ? 0 : error_prefix(e, "%s: ", x->name);
}

/* --- clients --- */

/* A client that sends no handshake or no token must not keep others out for long. */
static void on_late_timer(uv_timer_t *timer)
{
    struct receive_listen *l = timer->data;
    uint64_t now = uv_now(timer->loop);
    bool is_awaited = false;
    for (struct stream_peer *p = l->set.peers, *next = NULL; p != NULL; p = next) {
        next = p->next;
        p->since_ms = l->set.is_paused ? now : p->since_ms; /* its input was not read */
        bool is_in_handshake = stream_peer_is_in_handshake(p);
        if (is_in_handshake && now - p->since_ms >= TLS_HANDSHAKE_MS) {
            broken(p, TLS_WHY_LATE);
            stream_peer_end(p);
        } else if (!is_in_handshake && p->lines == NULL && now - p->since_ms >= TOKEN_WAIT_MS) {
            deny(l, p);
        } else {
            is_awaited = is_awaited || is_in_handshake || p->lines == NULL;
        }
    }
    if (!is_awaited) {
        uv_timer_stop(timer);
    }
}

static void refuse(struct receive_listen *l, struct stream_peer *p)
{
    char line[96];
    uint32_t max = l->clients_max;
    receiver_refused(&l->base, NULL);
    if (l->refused++ == 0) {
        log_warn("%s: more than %" PRIu32 " clients; others are refused (%s)", l->base.name, max,
                 max == settings_count(&l->base.settings, "clients")
                     ? "option max_clients"
                     : "ulimit -n allows no more files");
    }
    snprintf(line, sizeof line,
             "tidemill: too many clients (at most %" PRIu32 "); try again later\n", max);
    stream_peer_refuse(p, l->tls == NULL ? line : ""); /* no line before a TLS handshake */
}

/* A protocol has the token in its messages, and the first message may come late. So a client that
 * has not sent the token is closed only when its place is needed. @return whether there is room
 * now */
static bool evict_stranger(struct receive_listen *l)
{
    struct stream_peer *oldest = NULL;
    for (struct stream_peer *p = l->set.peers; p != NULL; p = p->next) {
        oldest = p->is_admitted ? oldest : p;
    }
    if (oldest == NULL || l->token == NULL || l->set.protocol == NULL || l->set.is_paused) {
        return false;
    }
    receiver_refused(&l->base, "a client had not sent the token when its slot was needed");
    stream_peer_end(oldest);
    return true;
}

/* Closes the oldest client that is stalled in its handshake. A client that has our answer gets a
 * grace period: it may have finished its side, and sent lines that it will not send again. @return
 * whether there is room now */
static bool evict_stalled(struct receive_listen *l)
{
    uint64_t now = uv_now(l->late_timer.loop);
    struct stream_peer *oldest = NULL;
    for (struct stream_peer *p = l->set.peers; p != NULL; p = p->next) {
        bool may_go = !p->was_answered || now - p->since_ms >= TLS_GRACE_MS;
        oldest = stream_peer_is_in_handshake(p) && may_go ? p : oldest;
    }
    if (oldest == NULL || l->set.is_paused) {
        return false;
    }
    broken(oldest, TLS_WHY_EVICTED);
    stream_peer_end(oldest);
    return true;
}

static void welcome(struct receive_listen *l, struct stream_peer *p)
{
    if (l->path == NULL) {
        struct sockaddr_storage from = {0};
        uv_tcp_getpeername(&p->uv.tcp, (struct sockaddr *)&from, &(int){sizeof from});
        uv_ip_name((struct sockaddr *)&from, p->address, sizeof p->address);
        uv_tcp_keepalive(&p->uv.tcp, 1, KEEPALIVE_S);
    }
    p->tls = l->tls != NULL ? tls_server_begin(l->tls) : NULL;
    if ((l->tls != NULL || l->set.admit != NULL) && !uv_is_active((uv_handle_t *)&l->late_timer)) {
        uv_timer_start(&l->late_timer, on_late_timer, LATE_POLL_MS, LATE_POLL_MS);
    }
    stream_peer_begin(p);
}

static void on_connection(uv_stream_t *server, int status)
{
    struct receive_listen *l = server->data;
    if (status < 0) {
        return; /* the client is gone, or too many files are open: libuv drops the connection */
    }
    struct stream_peer *p = stream_peer_create(&l->set);
    int rc = l->path != NULL ? uv_pipe_init(server->loop, &p->uv.pipe, 0)
                             : uv_tcp_init(server->loop, &p->uv.tcp);
    check(rc == 0);
    if (uv_accept(server, &p->uv.stream) != 0) {
        stream_peer_close(p);
    } else if (l->set.count >= l->clients_max && !evict_stalled(l) && !evict_stranger(l)) {
        refuse(l, p);
    } else {
        welcome(l, p);
    }
}

/* --- the socket --- */

static int fail(const struct receive_listen *l, int rc, struct error *e)
{
    return error_set_system(e, -rc, "cannot listen on %s", l->base.name);
}

static int bind_tcp(struct receive_listen *l, struct error *e)
{
    struct sockaddr_storage address = {0};
    int rc = uv_tcp_init(l->base.all->options.loop, &l->uv.tcp);
    check(rc == 0);
    if (uv_ip4_addr(l->host, (int)l->port, (struct sockaddr_in *)&address) != 0 &&
        uv_ip6_addr(l->host, (int)l->port, (struct sockaddr_in6 *)&address) != 0) {
        return error_set(
            e, MILL_ESCRIPT,
            "cannot listen on %s: %s is not an IP address; host names are not resolved here",
            l->base.name, l->host);
    }
    rc = uv_tcp_bind(&l->uv.tcp, (struct sockaddr *)&address, 0);
    return rc == 0 ? 0 : fail(l, rc, e);
}

/* Remove a socket that nobody listens on. @return 0, or why the path cannot be used */
static int clear_path(const struct receive_listen *l, const struct sockaddr_un *address,
                      struct error *e)
{
    struct stat s;
    if (lstat(l->path, &s) != 0) {
        return errno == ENOENT ? 0 : fail(l, -errno, e);
    }
    if (!S_ISSOCK(s.st_mode)) {
        return error_set(e, MILL_EREFUSED, "cannot listen on %s: %s exists and is not a socket",
                         l->base.name, l->path);
    }
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0) {
        return fail(l, -errno, e);
    }
    int rc = connect(fd, (const struct sockaddr *)address, sizeof *address) == 0 ? 0 : errno;
    close(fd);
    if (rc != ECONNREFUSED) {
        return error_set(e, MILL_EREFUSED,
                         "cannot listen on %s: another program is listening there", l->base.name);
    }
    return unlink(l->path) == 0 || errno == ENOENT ? 0 : fail(l, -errno, e);
}

static int bind_unix(struct receive_listen *l, struct error *e)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    struct stat s;
    int rc = uv_pipe_init(l->base.all->options.loop, &l->uv.pipe, 0);
    check(rc == 0);
    check(strlen(l->path) < sizeof address.sun_path);
    memcpy(address.sun_path, l->path, strlen(l->path));
    rc = clear_path(l, &address, e);
    if (rc != 0) {
        return rc;
    }
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    /* Set the mode before the socket has a name, so that nobody else can connect. */
    bool is_bound = fd >= 0 && fchmod(fd, 0600) == 0 &&
                    bind(fd, (const struct sockaddr *)&address, sizeof address) == 0;
    if (!is_bound || lstat(l->path, &s) != 0 || uv_pipe_open(&l->uv.pipe, fd) != 0) {
        rc = fail(l, -errno, e);
        file_close(fd);
        return rc;
    }
    l->has_path = true;
    l->device = s.st_dev;
    l->inode = s.st_ino;
    return 0;
}

void listen_say_where(const struct receiver *x, uint32_t port, const char *path)
{
    const char *host = settings_text(&x->settings, "host");
    bool is_v6 = strchr(host, ':') != NULL;
    const char *scheme = settings_text(&x->settings, "scheme");
    bool is_https = strcmp(scheme, "http") == 0 && settings_flag(&x->settings, "tls");
    log_info("listening on %s://%s%s%s:%" PRIu32 "%s", is_https ? "https" : scheme,
             is_v6 ? "[" : "", host, is_v6 ? "]" : "", port, path);
}

/* The system may have chosen the port. */
void listen_announce(struct receiver *base)
{
    const struct receive_listen *l = of(base);
    struct sockaddr_storage address;
    int size = sizeof address;
    if (l->path != NULL ||
        uv_tcp_getsockname(&l->uv.tcp, (struct sockaddr *)&address, &size) != 0) {
        log_info("listening on %s", l->base.name);
        return;
    }
    in_port_t port = address.ss_family == AF_INET6 ? ((struct sockaddr_in6 *)&address)->sin6_port
                                                   : ((struct sockaddr_in *)&address)->sin_port;
    listen_say_where(base, ntohs(port), "");
}

uint32_t listen_count_clients_max(const struct receiver *x, uint32_t files_each)
{
    const struct receivers *all = x->all;
    uint32_t wanted = (uint32_t)settings_count(&x->settings, "clients");
    struct rlimit files;
    uint32_t listeners = 0;
    for (uint32_t i = 0; i < all->count; i++) {
        listeners += all->list[i]->ops->has_clients;
    }
    if (getrlimit(RLIMIT_NOFILE, &files) != 0 || files.rlim_cur == RLIM_INFINITY) {
        return wanted;
    }
    check(listeners > 0);
    uint64_t kept = files.rlim_cur > 2ul * FILES_KEPT ? FILES_KEPT : files.rlim_cur / 2;
    uint64_t share = (files.rlim_cur - kept) / listeners / files_each;
    return share < wanted ? (uint32_t)share : wanted;
}

static int read_token(struct receive_listen *l, struct error *e)
{
    int rc = secret_resolve(settings_text(&l->base.settings, "token"), &l->token, e);
    if (l->token != NULL && (strlen(l->token) > TOKEN_BYTES_MAX || strpbrk(l->token, "\r\n"))) {
        return error_set(e, MILL_EINVAL, "%s: token must be 1 to %d bytes without a line end",
                         l->base.name, TOKEN_BYTES_MAX);
    }
    return rc;
}

int listen_start(struct receiver *base, const struct stream_protocol *protocol, struct error *e)
{
    struct receive_listen *l = of(base);
    stream_set_init(&l->set, base);
    const struct settings *s = &base->settings;
    l->host = settings_text(s, "host");
    l->port = (uint32_t)settings_count(s, "port");
    l->path = settings_text(s, "path");
    int rc = read_token(l, e);
    rc = rc != 0 ? rc : listen_open_tls(base, &l->tls, e);
    if (rc != 0) {
        return rc;
    }
    l->clients_max = listen_count_clients_max(base, 1);
    l->set.secured = secured;
    l->set.broken = broken;
    l->set.refuses_tls = l->tls == NULL && l->path == NULL;
    l->set.protocol = protocol;
    l->set.admit = l->token != NULL && protocol == NULL ? admit : NULL;
    rc = l->path != NULL ? bind_unix(l, e) : bind_tcp(l, e);
    if (rc != 0) {
        return rc;
    }
    l->uv.handle.data = l;
    rc = uv_listen(&l->uv.stream, BACKLOG, on_connection);
    if (rc != 0) {
        return fail(l, rc, e);
    }
    l->is_listening = true;
    uv_timer_init(base->all->options.loop, &l->late_timer);
    l->late_timer.data = l;
    return 0;
}

static int start(struct receiver *base, struct error *e)
{
    int rc = listen_start(base, NULL, e);
    if (rc == 0) {
        listen_announce(base);
    }
    return rc;
}

void listen_update(struct receiver *base)
{
    stream_set_update(&of(base)->set);
}

static void say_refused(const struct receive_listen *l)
{
    if (l->refused > 0 || l->denied > 0) {
        log_info("%s: refused %" PRIu64 " clients over the limit, and %" PRIu64
                 " without the token",
                 l->base.name, l->refused, l->denied);
    }
}

void listen_stop(struct receiver *base)
{
    struct receive_listen *l = of(base);
    if (l->is_listening) {
        l->is_listening = false;
        uv_timer_stop(&l->late_timer);
        uv_close(&l->uv.handle, NULL);
        stream_set_stop(&l->set);
        say_refused(l);
    }
    tls_server_close(l->tls);
    l->tls = NULL;
    struct stat s;
    if (l->has_path && lstat(l->path, &s) == 0 && s.st_dev == l->device && s.st_ino == l->inode) {
        unlink(l->path);
    }
    l->has_path = false;
}

void listen_deinit(struct receiver *base)
{
    stream_set_deinit(&of(base)->set);
    memory_free(of(base)->token);
}

const struct receiver_ops receiver_listen = {
    .name = "listen",
    .size = sizeof(struct receive_listen),
    .start = start,
    .update = listen_update,
    .save = receiver_save_lines,
    .stop = listen_stop,
    .deinit = listen_deinit,
    .has_clients = true,
};
