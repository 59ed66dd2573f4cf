#include "command/supervised.h"

#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "base/machine/process_handle.h"
#include "base/thread.h"
#include "pipeline/receive/process.h"

/* A job may still be in a function that runs for long, and nobody is left to kill it. */
#define END_WAIT_MS 10000

static struct process_handle parent_handle;

static void *end_after_parent(void *nothing)
{
    (void)process_handle_wait(&parent_handle, -1);
    poll(NULL, 0, END_WAIT_MS);
    _exit(1); /* safe at any point, like the exit after a second signal */
    return nothing;
}

void supervised_begin(int64_t parent)
{
    (void)fcntl(PROCESS_EXTRA_FD, F_SETFD, FD_CLOEXEC); /* with --http: its socket */
    prctl(PR_SET_PDEATHSIG, SIGTERM);
    int failure = process_handle_open(&parent_handle, (pid_t)parent);
    if (getppid() != parent) {
        _exit(1);
    }
    if (failure == 0) {
        pthread_t thread;
        thread_start(&thread, end_after_parent, NULL);
        pthread_detach(thread);
    }
}
