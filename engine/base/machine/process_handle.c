#include "base/machine/process_handle.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/file.h"

/* glibc has the functions since 2.36. The numbers are the same on amd64 and arm64. */
#ifndef SYS_pidfd_send_signal
#define SYS_pidfd_send_signal 424
#endif
#ifndef SYS_pidfd_open
#define SYS_pidfd_open 434
#endif

#define LOOK_EVERY_NS (50 * 1000000L)
#define STATUS_BYTES  8192

int process_handle_open_by_folder(struct process_handle *h, pid_t pid)
{
    static const struct itimerspec ticks = {{0, LOOK_EVERY_NS}, {0, LOOK_EVERY_NS}};
    char path[32];
    (void)snprintf(path, sizeof path, "/proc/%ld", (long)pid);
    *h = (struct process_handle){pid, -1, open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
    if (h->folder < 0) {
        int why = errno;
        return kill(pid, 0) != 0 ? errno : why; /* /proc may hide other users' processes */
    }
    h->fd = timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC | TFD_NONBLOCK);
    if (h->fd < 0 || timerfd_settime(h->fd, 0, &ticks, NULL) != 0) {
        int why = errno;
        process_handle_close(h);
        return why;
    }
    return 0;
}

int process_handle_open(struct process_handle *h, pid_t pid)
{
    *h = (struct process_handle){pid, (int)syscall(SYS_pidfd_open, pid, 0), -1};
    if (h->fd >= 0) {
        return 0;
    }
    return errno == ENOSYS || errno == EPERM ? process_handle_open_by_folder(h, pid) : errno;
}

/* The first thread is a zombie also while others still run, and hold the process's locks. */
static bool has_ended_by_folder(int folder)
{
    char status[STATUS_BYTES];
    int fd = openat(folder, "status", O_RDONLY | O_CLOEXEC);
    ssize_t size = fd < 0 ? -1 : read(fd, status, sizeof status - 1);
    bool is_reaped = size < 0 && (errno == ESRCH || errno == ENOENT);
    file_close(fd);
    status[size < 0 ? 0 : size] = '\0';
    return is_reaped ||
           (strstr(status, "\nState:\tZ") != NULL && strstr(status, "\nThreads:\t1\n") != NULL);
}

/* @param is_readable  whether poll has found h->fd readable */
static bool has_ended(const struct process_handle *h, bool is_readable)
{
    if (h->folder < 0) {
        return is_readable;
    }
    uint64_t ticks = 0;
    (void)!read(h->fd, &ticks, sizeof ticks);
    return has_ended_by_folder(h->folder);
}

bool process_handle_wait(const struct process_handle *h, int ms)
{
    int64_t until_us = clock_elapsed_us() + ms * 1000ll;
    for (int left_ms = ms;;) {
        struct pollfd p = {.fd = h->fd, .events = POLLIN};
        if (has_ended(h, poll(&p, 1, left_ms) > 0)) {
            return true;
        }
        if (ms >= 0 && (left_ms = (int)((until_us - clock_elapsed_us()) / 1000)) <= 0) {
            return false;
        }
    }
}

int process_handle_signal(const struct process_handle *h, int number)
{
    if (h->folder < 0) {
        return syscall(SYS_pidfd_send_signal, h->fd, number, NULL, 0) == 0 ? 0 : errno;
    }
    /* To reuse the pid between these two calls, the kernel would have to go through all pids. */
    if (has_ended_by_folder(h->folder)) {
        return ESRCH;
    }
    return kill(h->pid, number) == 0 ? 0 : errno;
}

void process_handle_close(struct process_handle *h)
{
    file_close(h->fd);
    file_close(h->folder);
    h->fd = h->folder = -1;
}
