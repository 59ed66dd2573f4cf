#include "command/supervised.h"

#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <sys/pidfd.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "base/thread.h"

/* A job may still be in a function that runs for long, and nobody is left to kill it. */
#define END_WAIT_MS 10000

static int parent_fd; /* readable: it has ended */

static void *end_after_parent(void *nothing)
{
    struct pollfd p = {.fd = parent_fd, .events = POLLIN};
    while (poll(&p, 1, -1) < 0 && errno == EINTR) {
    }
    poll(NULL, 0, END_WAIT_MS);
    _exit(1); /* safe at any point, as a second signal */
    return nothing;
}

void supervised_begin(int64_t parent)
{
    prctl(PR_SET_PDEATHSIG, SIGTERM);
    parent_fd = pidfd_open((pid_t)parent, 0);
    if (getppid() != parent) {
        _exit(1);
    }
    if (parent_fd >= 0) {
        pthread_t thread;
        thread_start(&thread, end_after_parent, NULL);
        pthread_detach(thread);
    }
}
