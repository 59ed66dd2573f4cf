#include "runtime/run/terminal.h"

#include <unistd.h>

#include "base/check.h"
#include "base/file.h"
#include "runtime/run/log_queue.h"

struct stream {
    int fd;
    FILE *plain;                 /* C's original stream; NULL: not a terminal */
    struct controls_state state; /* under the lock of the FILE */
};

/* Standard output and standard error, indexed by descriptor. */
static struct stream streams[STDERR_FILENO + 1];

struct slice terminal_text(int fd, struct controls_state *state, struct slice bytes,
                           struct buffer *room)
{
    if (streams[fd].plain == NULL) {
        return bytes;
    }
    state->is_for_terminal = true;
    controls_escape(state, bytes, room);
    return buffer_slice(room);
}

static bool write_all(int fd, struct slice text)
{
    if (fd == STDERR_FILENO) {
        log_queue_write(text, false);
        return true;
    }
    return file_write_stream(fd, text.data, text.size) == 0;
}

static ssize_t write_stream(void *cookie, const char *bytes, size_t size)
{
    struct stream *s = cookie;
    OWNED_BUFFER room = {.max = SIZE_MAX / 2};
    struct slice text = terminal_text(s->fd, &s->state, (struct slice){bytes, size}, &room);
    return write_all(s->fd, text) ? (ssize_t)size : 0;
}

static FILE *replace(FILE *plain, int buffering)
{
    int fd = fileno(plain);
    bool is_terminal = isatty(fd) == 1;
    if (!is_terminal && fd != STDERR_FILENO) {
        return plain;
    }
    streams[fd] = (struct stream){.fd = fd, .plain = is_terminal ? plain : NULL};
    FILE *file = fopencookie(&streams[fd], "w", (cookie_io_functions_t){.write = write_stream});
    check(file != NULL);
    (void)!setvbuf(file, NULL, buffering, 0);
    return file;
}

void terminal_begin(void)
{
    stdout = replace(stdout, _IOLBF);
    stderr = replace(stderr, _IONBF);
}

FILE *terminal_plain_output(void)
{
    return streams[STDOUT_FILENO].plain == NULL ? stdout : streams[STDOUT_FILENO].plain;
}

void terminal_set_colour(int fd, int code)
{
    char text[16];
    if (streams[fd].plain != NULL) {
        int size = snprintf(text, sizeof text, "\033[%dm", code);
        (void)!fflush(fd == STDOUT_FILENO ? stdout : stderr);
        (void)write_all(fd, (struct slice){text, (size_t)size});
    }
}
