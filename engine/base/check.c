#include "base/check.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/thread.h"

void check_failed(const char *condition, const char *file, int line)
{
    fprintf(stderr, "tidemill: %s:%d: broken invariant: %s\n", file, line, condition);
    abort();
}

/* Not exit(): other threads are at work. */
void thread_end_process(int failure)
{
    fprintf(stderr,
            "tidemill: cannot start a thread: %s; raise the limit on tasks (TasksMax=, ulimit -u, "
            "a container's pids limit) or on address space (LimitAS=, ulimit -v), or lower the "
            "option workers. What was committed is safe\n",
            strerror(failure));
    _Exit(1);
}
