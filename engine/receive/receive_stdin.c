/*
 * Standard input: a file, a pipe or a terminal. A thread of its own reads it and writes the log,
 * because an event loop cannot wait for files and terminals. The last line counts also without a
 * line end.
 */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

#include "base/check.h"
#include "base/memory.h"
#include "receive/receive_thread.h"

struct receive_stdin {
    struct receive_thread thread;
    int wake[2]; /* a pipe that ends the wait for input */
    char *bytes; /* the thread's */
};

static struct receive_stdin *of(struct receiver *x)
{
    return (struct receive_stdin *)x;
}

/* --- the thread --- */

/* @return bytes; 0 at the end; -1: stop */
static ssize_t read_some(struct receive_stdin *s)
{
    for (;;) {
        struct pollfd fds[] = {{.fd = STDIN_FILENO, .events = POLLIN},
                               {.fd = s->wake[0], .events = POLLIN}};
        if (poll(fds, 2, -1) < 0 && errno != EINTR) {
            return -1;
        }
        if (fds[1].revents != 0) {
            return -1;
        }
        if (fds[0].revents == 0) {
            continue;
        }
        if (!receive_thread_wait_for_room(&s->thread)) {
            return -1;
        }
        ssize_t n = read(STDIN_FILENO, s->bytes, LIMIT_RECEIVE_BYTES);
        if (n >= 0) {
            return n;
        }
        if (errno != EINTR && errno != EAGAIN) {
            struct error e;
            error_set_system(&e, errno, "cannot read standard input");
            receive_thread_fail(&s->thread, &e);
            return -1;
        }
    }
}

static void *read_all(void *context)
{
    struct receive_stdin *s = context;
    ssize_t n = read_some(s);
    while (n > 0 && receive_thread_take(&s->thread, (struct slice){s->bytes, (size_t)n})) {
        n = read_some(s);
    }
    if (n == 0 && receive_thread_end_connection(&s->thread)) {
        receive_thread_end_input(&s->thread, &(struct error){0});
    }
    return NULL;
}

/* --- the coordinator --- */

static int start(struct receiver *base, struct error *e)
{
    struct receive_stdin *s = of(base);
    if (pipe2(s->wake, O_CLOEXEC) != 0) {
        s->wake[0] = s->wake[1] = -1;
        return error_set_system(e, errno, "cannot make a pipe");
    }
    return receive_thread_start(base, read_all, e);
}

static void stop(struct receiver *base)
{
    if (base->is_started) {
        ssize_t n = write(of(base)->wake[1], "", 1);
        check(n == 1);
    }
    receive_thread_stop(base);
}

static void init(struct receiver *base)
{
    struct receive_stdin *s = of(base);
    s->wake[0] = s->wake[1] = -1;
    s->bytes = memory_alloc(LIMIT_RECEIVE_BYTES);
    receive_thread_init(base);
}

static void deinit(struct receiver *base)
{
    struct receive_stdin *s = of(base);
    for (int i = 0; i < 2; i++) {
        if (s->wake[i] >= 0) {
            close(s->wake[i]);
        }
    }
    receive_thread_deinit(base);
    memory_free(s->bytes);
}

const struct receiver_ops receive_stdin = {
    .size = sizeof(struct receive_stdin),
    .init = init,
    .start = start,
    .update = receive_thread_update,
    .heard = receive_thread_heard,
    .stop = stop,
    .deinit = deinit,
    .has_end = true,
};
