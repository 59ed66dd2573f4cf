#include "runtime/control/client.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/limits.h"
#include "base/memory.h"
#include "base/text.h"
#include "pipeline/data/cell.h"
#include "pipeline/data/pack.h"
#include "runtime/control/frame.h"
#include "runtime/control/socket.h"
#include "runtime/control/waiting.h"

#define READ_BYTES    ((size_t)64 << 10)
#define SHOW_EVERY_MS 200
#define REASON_BYTES  200

static int open_within(struct control_client *c, const char *folder, int64_t wait_ms,
                       struct error *e)
{
    *c = (struct control_client){.folder = folder, .fd = -1, .wait_ms = LIMIT_CONTROL_WAIT_MS};
    buffer_init(&c->in, LIMIT_CONTROL_ANSWER_BYTES + CONTROL_HEADER_BYTES + READ_BYTES);
    return control_socket_connect(folder, wait_ms, &c->fd, e);
}

int control_client_open(struct control_client *c, const char *folder, struct error *e)
{
    return open_within(c, folder, LIMIT_CONTROL_WAIT_MS, e);
}

int control_client_open_now(struct control_client *c, const char *folder, struct error *e)
{
    int rc = open_within(c, folder, 0, e);
    c->is_quiet = true;
    return rc;
}

void control_client_close(struct control_client *c)
{
    file_close(c->fd);
    buffer_deinit(&c->in);
    c->fd = -1;
}

/* What a request waits for. */
struct asking {
    struct control_client *client;
    const struct control_watcher *watcher;
    int64_t deadline_us; /* for the job's first frame; INT64_MAX after that */
    struct error *e;
    struct waiting waiting;
    char reason[REASON_BYTES]; /* why the job has not answered yet, in its words; or "" */
};

static void say_reason(struct asking *a)
{
    OWNED char *unknown = text_format("the job in %s to answer", a->client->folder);
    waiting_say(&a->waiting, a->reason[0] != '\0' ? a->reason : unknown, clock_elapsed_us());
}

static int say_silent(const struct asking *a)
{
    return error_set(a->e, MILL_EDEADLINE,
                     "the job in %s has not answered for %.0f s; it may be very busy",
                     a->client->folder, (double)a->client->wait_ms / 1000);
}

static int next_wait_ms(const struct asking *a)
{
    int64_t left_us = a->deadline_us - clock_elapsed_us();
    return left_us / 1000 >= SHOW_EVERY_MS ? SHOW_EVERY_MS
           : left_us > 0                   ? (int)(left_us / 1000) + 1
                                           : 0;
}

/* Waits until the socket can be read or written. @return 0, or MILL_EDEADLINE */
static int wait_for(struct asking *a, short events)
{
    struct pollfd p = {.fd = a->client->fd, .events = events};
    while (poll(&p, 1, next_wait_ms(a)) <= 0) {
        if (clock_elapsed_us() >= a->deadline_us) {
            return say_silent(a);
        }
        if (!a->client->is_quiet) {
            say_reason(a);
        }
        if (a->watcher->waits != NULL) {
            a->watcher->waits(a->watcher->context);
        }
    }
    return 0;
}

/* A job that refuses the client has closed the connection already, and its reason can be read. */
static int send_all(struct asking *a, const struct buffer *request)
{
    size_t sent = 0;
    int rc = 0;
    while (sent < request->size && rc == 0) {
        ssize_t n = send(a->client->fd, request->data + sent, request->size - sent, MSG_NOSIGNAL);
        if (n >= 0) {
            sent += (size_t)n;
        } else if (errno == EAGAIN) {
            rc = wait_for(a, POLLOUT);
        } else if (errno != EINTR) {
            break;
        }
    }
    return rc;
}

static int report_job_ended(const struct asking *a)
{
    return a->deadline_us == INT64_MAX
               ? error_set(a->e, MILL_ESTOPPED, "the job in %s has ended", a->client->folder)
               : error_set(a->e, MILL_ENOENT, "no job answers in %s", a->client->folder);
}

static int receive(struct asking *a)
{
    struct control_client *c = a->client;
    int rc = buffer_reserve(&c->in, READ_BYTES);
    check(rc == 0);
    for (;;) {
        ssize_t n = recv(c->fd, c->in.data + c->in.size, READ_BYTES, 0);
        if (n > 0) {
            c->in.size += (size_t)n;
            return 0;
        }
        if (n == 0 || (errno != EAGAIN && errno != EINTR)) {
            return report_job_ended(a);
        }
        rc = wait_for(a, POLLIN);
        if (rc != 0) {
            return rc;
        }
    }
}

/* @param map  out: of the next frame */
static int next_frame(struct asking *a, struct slice *map)
{
    struct control_client *c = a->client;
    struct control_frame frame;
    int rc = 0;
    buffer_drop(&c->in, c->taken);
    c->taken = 0;
    while (rc == 0) {
        rc = control_frame_find(buffer_slice(&c->in), LIMIT_CONTROL_ANSWER_BYTES, &frame);
        if (rc == 0 && (rc = receive(a)) != 0) {
            return rc;
        }
    }
    if (rc < 0 || frame.version != CONTROL_VERSION) {
        return error_set(a->e, MILL_EREFUSED,
                         "the job in %s runs in another version of tidemill; use that one",
                         c->folder);
    }
    a->deadline_us = INT64_MAX;
    c->taken = frame.size;
    *map = frame.map;
    return 0;
}

/* Sets the job's refusal as the error, with a code that gives the same exit code here. */
static int take_error(const struct asking *a, struct slice map)
{
    struct slice text = pack_find_text(map, "error", "");
    double number = pack_find_number(map, "exit", 1);
    int code = number == 2 ? MILL_EINVAL : number == 3 ? MILL_EREFUSED : MILL_EFAILED;
    return error_set(a->e, code, "%.*s", (int)text.size, text.data);
}

static void show_progress(struct asking *a, struct slice map)
{
    struct slice reason = pack_find_text(map, "waits", "");
    (void)snprintf(a->reason, sizeof a->reason, "%.*s", (int)reason.size, reason.data);
    struct slice text = pack_find_text(map, "progress", "");
    if (a->watcher->progress != NULL && text.size > 0) {
        a->watcher->progress(a->watcher->context, text);
    }
}

static struct asking ask(struct control_client *c, const struct control_watcher *watcher,
                         struct error *e)
{
    static const struct control_watcher nobody;
    int64_t now_us = clock_elapsed_us();
    return (struct asking){.client = c,
                           .watcher = watcher == NULL ? &nobody : watcher,
                           .deadline_us = now_us + c->wait_ms * 1000,
                           .e = e,
                           .waiting = waiting_begin(now_us)};
}

int control_client_send(struct control_client *c, struct buffer *request, struct error *e)
{
    struct asking a = ask(c, NULL, e);
    int rc = control_frame_end(request);
    check(rc == 0);
    return send_all(&a, request);
}

int control_client_receive(struct control_client *c, const struct control_watcher *watcher,
                           struct slice *answer, struct error *e)
{
    struct asking a = ask(c, watcher, e);
    struct slice map = {0};
    int rc = next_frame(&a, &map);
    for (; rc == 0; rc = next_frame(&a, &map)) {
        *answer = cell_find(map, "answer"); /* as bytes: it may hold stored values */
        if (answer->size > 0) {
            return 0;
        }
        if (pack_has(map, "error")) {
            return take_error(&a, map);
        }
        show_progress(&a, map);
    }
    return rc;
}

int control_client_ask(struct control_client *c, struct buffer *request,
                       const struct control_watcher *watcher, struct slice *answer, struct error *e)
{
    int rc = control_client_send(c, request, e);
    return rc == 0 ? control_client_receive(c, watcher, answer, e) : rc;
}
