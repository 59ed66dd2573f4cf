/*
 * Standard input: a file, a pipe or a terminal. A separate thread reads the input and writes the
 * log, because an event loop cannot wait for files and terminals. The last line counts even without
 * a line end. As with a file, the first bytes tell whether the input is packed, and may tell its
 * encoding.
 */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

#include "base/check.h"
#include "base/file.h"
#include "base/log.h"
#include "base/memory.h"
#include "pipeline/format/coding/packed_stream.h"
#include "pipeline/receive/receive_thread.h"

struct receive_stdin {
    struct receive_thread thread;
    int wake[2]; /* a pipe that ends the wait for input */

    /* Used only by the thread. */
    char *bytes;
    struct packed_stream packed; /* its kind is FILE_PLAIN unless the input is packed */
    char *unpacked;              /* NULL unless the input is packed */
    bool has_text;
    bool is_damaged;
    uint64_t text_bytes;
};

static struct receive_stdin *of(struct receiver *x)
{
    return (struct receive_stdin *)x;
}

/* --- the thread --- */

/* @param kept  bytes kept before the new bytes. @return bytes read; 0 at the end; -1: stop */
static ssize_t read_some(struct receive_stdin *s, size_t kept)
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
        ssize_t n = read(STDIN_FILENO, s->bytes + kept, LIMIT_RECEIVE_BYTES - kept);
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

/* Reads enough bytes to tell whether the input is packed.
 * @param has_ended  out
 * @return as read_some */
static ssize_t read_head(struct receive_stdin *s, bool *has_ended)
{
    size_t size = 0;
    ssize_t n = 1;
    while (n > 0 && packed_stream_may_begin((struct slice){s->bytes, size})) {
        n = read_some(s, size);
        size += n > 0 ? (size_t)n : 0;
    }
    *has_ended = n == 0;
    return n < 0 ? n : (ssize_t)size;
}

/* Only a byte order mark counts: any other detection would depend on how many bytes arrived. */
static void find_encoding(struct receive_stdin *s, struct slice head)
{
    static const struct file_reading reading = {NULL, false};
    struct file_format format = file_format_find(head.data, head.size, &reading);
    if (format.kind == FILE_ENCODED && format.mark > 0) {
        line_receiver_set_encoding(s->thread.base.lines, format.encoding);
    }
}

/* @return false: stop */
static bool take_text(struct receive_stdin *s, struct slice text)
{
    if (!s->has_text) {
        find_encoding(s, text);
        s->has_text = true;
    }
    s->text_bytes += text.size;
    return receive_thread_take(&s->thread, text);
}

static bool has_lost_frames(const struct receive_stdin *s)
{
    return s->thread.connection != NULL &&
           line_receiver_is_lost(s->thread.base.lines, s->thread.connection);
}

/* A few packed bytes may be much text, so each chunk waits for room. @return false: stop */
static bool take_packed(struct receive_stdin *s, struct slice bytes)
{
    struct packing_io io = {.in = (const uint8_t *)bytes.data, .in_size = bytes.size};
    bool goes_on = true;
    while (goes_on && io.out_size == 0 && !s->is_damaged && !has_lost_frames(s)) {
        io.out = (uint8_t *)s->unpacked;
        io.out_size = LIMIT_RECEIVE_BYTES;
        s->is_damaged = !packed_stream_unpack(&s->packed, &io);
        struct slice text = {s->unpacked, LIMIT_RECEIVE_BYTES - io.out_size};
        goes_on =
            text.size == 0 || (receive_thread_wait_for_room(&s->thread) && take_text(s, text));
    }
    return goes_on;
}

/* Ends the input. If packed input is cut off, its text counts, except for an unfinished last
 * line. */
static void end_input(struct receive_stdin *s)
{
    struct error fault = {0};
    if (has_lost_frames(s)) {
        error_set(&fault, MILL_EFAILED,
                  "standard input has a frame with a length above 8 MiB in its first %llu bytes; "
                  "only the frames before it were processed. Check the option frame",
                  (unsigned long long)s->text_bytes);
    } else if (s->packed.is_in_member) {
        error_set(
            &fault, MILL_EFAILED,
            "standard input is compressed with %s, and %s; the lines before that were processed",
            file_format_name(s->packed.kind),
            s->is_damaged ? "is damaged or is followed by other data" : "is cut off");
    }
    if (fault.code != 0 && s->thread.base.all->options.once_ms == 0) {
        log_warn("%s", fault.message); /* a job with other sources goes on */
    }
    if (s->packed.is_in_member && s->thread.connection != NULL) {
        line_receiver_cut(s->thread.connection);
    }
    if (receive_thread_end_connection(&s->thread)) {
        receive_thread_end_input(&s->thread, &fault);
    }
}

static void *read_all(void *context)
{
    struct receive_stdin *s = context;
    bool has_ended = false;
    ssize_t n = read_head(s, &has_ended);
    s->packed.kind = n > 0 ? file_format_packing(s->bytes, (size_t)n) : FILE_PLAIN;
    s->unpacked = s->packed.kind == FILE_PLAIN ? NULL : memory_alloc(LIMIT_RECEIVE_BYTES);
    while (n > 0) {
        struct slice bytes = {s->bytes, (size_t)n};
        bool goes_on = s->unpacked == NULL ? take_text(s, bytes) : take_packed(s, bytes);
        n = !goes_on ? -1 : has_ended || s->is_damaged || has_lost_frames(s) ? 0 : read_some(s, 0);
    }
    if (n == 0) {
        end_input(s);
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
        file_close(s->wake[i]);
    }
    receive_thread_deinit(base);
    packed_stream_deinit(&s->packed);
    memory_free(s->unpacked);
    memory_free(s->bytes);
}

const struct receiver_ops receiver_stdin = {
    .name = "stdin",
    .size = sizeof(struct receive_stdin),
    .init = init,
    .start = start,
    .update = receive_thread_update,
    .heard = receive_thread_heard,
    .stop = stop,
    .deinit = deinit,
    .has_end = true,
};
