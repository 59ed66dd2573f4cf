#include "runtime/run/standard_output.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "runtime/run/log_writer.h"
#include "runtime/run/terminal.h"

/* How soon a write that waits sees that the job ends. */
#define STDOUT_POLL_MS 200

#define TURN_POLL_MS 5

/* A process has one standard output. */
static struct {
    int lock; /* a folder; -1: no other job writes */
    bool is_ours;
    struct controls_state controls;
} shared = {.lock = -1};

void standard_output_share(const char *folder)
{
    shared.lock = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
}

void standard_output_end_batch(void)
{
    if (shared.is_ours) {
        (void)!flock(shared.lock, LOCK_UN);
        shared.is_ours = false;
    }
}

/* Another job may wait for a reader that does not read. */
static int wait_for_turn(struct publisher *publisher, struct error *e)
{
    while (shared.lock >= 0 && !shared.is_ours) {
        shared.is_ours = flock(shared.lock, LOCK_EX | LOCK_NB) == 0;
        if (shared.is_ours) {
            break;
        }
        if (errno != EWOULDBLOCK && errno != EINTR) { /* a file system without locks */
            close(shared.lock);
            shared.lock = -1;
        } else if (publisher_is_stopped(publisher)) {
            return error_set(e, MILL_ESTOPPED, "standard output is not read");
        } else {
            poll(NULL, 0, TURN_POLL_MS);
        }
    }
    return 0;
}

/* A reader that is stopped must not keep the engine from ending: when poll says so, a pipe takes
 * PIPE_BUF bytes without waiting. */
static int wait_for_reader(struct publisher *publisher, struct error *e)
{
    struct pollfd p = {.fd = STDOUT_FILENO, .events = POLLOUT};
    int ready = 0;
    while ((ready = poll(&p, 1, STDOUT_POLL_MS)) == 0 || (ready < 0 && errno == EINTR)) {
        if (publisher_is_stopped(publisher)) {
            return error_set(e, MILL_ESTOPPED, "standard output is not read");
        }
    }
    return 0;
}

/* A file takes all at once, and never waits for a reader. */
static bool is_file(void)
{
    struct stat s;
    return fstat(STDOUT_FILENO, &s) == 0 && S_ISREG(s.st_mode);
}

int standard_output_write(struct publisher *publisher, const void *bytes, size_t size,
                          struct error *e)
{
    OWNED_BUFFER room = {.max = SIZE_MAX / 2};
    struct slice text =
        terminal_text(STDOUT_FILENO, &shared.controls, (struct slice){bytes, size}, &room);
    size_t size_max = is_file() ? text.size : PIPE_BUF;
    int rc = wait_for_turn(publisher, e);
    log_make_way();
    while (rc == 0 && text.size > 0) {
        rc = wait_for_reader(publisher, e);
        if (rc != 0) {
            break;
        }
        ssize_t n = write(STDOUT_FILENO, text.data, text.size < size_max ? text.size : size_max);
        if (n < 0 && errno == EINTR) {
            continue;
        }
        if (n < 0) {
            int code = errno == EPIPE ? MILL_EPIPE : MILL_EIO;
            return error_set(e, code, "cannot write to standard output: %s", strerror(errno));
        }
        text = slice_after(text, (size_t)n);
    }
    return rc;
}

static void do_nothing(int number)
{
    (void)number;
}

/* Sets a handler instead of SIG_IGN, so that we can still tell whether the program was started with
 * SIGPIPE ignored. */
void standard_output_begin(void)
{
    struct sigaction now;
    if (sigaction(SIGPIPE, NULL, &now) == 0 && now.sa_handler == SIG_DFL) {
        struct sigaction ours = {.sa_handler = do_nothing, .sa_flags = SA_RESTART};
        sigaction(SIGPIPE, &ours, NULL);
    }
}

bool standard_output_ends_quietly(void)
{
    struct sigaction now;
    return sigaction(SIGPIPE, NULL, &now) == 0 && now.sa_handler == do_nothing;
}

int standard_output_end_code(void)
{
    return 128 + SIGPIPE;
}

void standard_output_end(void)
{
    signal(SIGPIPE, SIG_DFL);
    raise(SIGPIPE);
}
