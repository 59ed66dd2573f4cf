#include "connectors/program/program_end.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/limits.h"
#include "base/log.h"
#include "base/machine/process_handle.h"
#include "base/memory.h"

#define KILLED_MS 1000 /* the wait after SIGKILL */

enum { OUTPUT, ERRORS, PROCESS, ALL };

void program_signal(pid_t group, int number)
{
    if (group > 0) {
        kill(-group, number);
    }
}

/* @return false: the output has ended */
static bool read_output(const struct program_end *p, char *bytes)
{
    ssize_t n = read(p->output, bytes, LIMIT_RECEIVE_BYTES);
    if (n > 0) {
        p->take(p->context, bytes, (size_t)n);
    }
    return n > 0 || (n < 0 && (errno == EAGAIN || errno == EINTR));
}

/* Waits for output or for the process to exit, and handles the event.
 * @param fds  an fd of -1 has ended
 * @return false: the process and both pipes have ended */
static bool wait_for_end(const struct program_end *p, const struct process_handle *process,
                         struct pollfd *fds, char *bytes, int64_t until_us)
{
    int64_t left_us = until_us - clock_elapsed_us();
    fds[OUTPUT].events = p->is_full(p->context) ? 0 : POLLIN;
    if (poll(fds, ALL, left_us > 0 ? (int)(left_us / 1000) + 1 : 0) <= 0) {
        return true;
    }
    if (fds[OUTPUT].revents != 0 && !read_output(p, bytes)) {
        fds[OUTPUT].fd = -1;
    }
    if (fds[ERRORS].revents != 0 && !error_lines_read(p->errors)) {
        fds[ERRORS].fd = -1;
    }
    if (fds[PROCESS].revents != 0 && process_handle_wait(process, 0)) {
        fds[PROCESS].fd = -1;
    }
    return fds[OUTPUT].fd >= 0 || fds[ERRORS].fd >= 0 || fds[PROCESS].fd >= 0;
}

static void wait_or_kill(const struct program_end *p, const struct process_handle *process,
                         struct pollfd *fds, char *bytes)
{
    bool is_killed = false;
    int64_t until_us = p->asked_us + PROGRAM_END_MS * 1000ll;
    while (wait_for_end(p, process, fds, bytes, until_us)) {
        if (clock_elapsed_us() < until_us) {
            continue;
        }
        if (is_killed) {
            break; /* a process of another group holds the pipes */
        }
        log_warn("%s has not ended %d s after SIGTERM, and is killed", p->name,
                 PROGRAM_END_MS / 1000);
        program_signal(p->group, SIGKILL);
        is_killed = true;
        until_us = clock_elapsed_us() + KILLED_MS * 1000ll;
    }
}

int program_end(struct program_end *p)
{
    struct process_handle process = PROCESS_HANDLE_CLOSED;
    if (p->process > 0) {
        (void)process_handle_open(&process, p->process);
    }
    struct pollfd fds[ALL] = {
        {p->output, 0, 0}, {error_lines_fd(p->errors), POLLIN, 0}, {process.fd, POLLIN, 0}};
    OWNED char *bytes = memory_alloc(LIMIT_RECEIVE_BYTES);
    if (p->asked_us == 0) {
        p->asked_us = clock_elapsed_us();
        program_signal(p->group, SIGTERM);
    }
    wait_or_kill(p, &process, fds, bytes);
    program_signal(p->group, SIGKILL); /* kill stragglers before the group's id is reused */
    process_handle_close(&process);
    int status = 0;
    return p->process > 0 && waitpid(p->process, &status, WNOHANG) == p->process ? status : -1;
}
