#include "fork/priority.h"

#include <sched.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include "base/disk.h"
#include "base/failpoint.h"

/* Of processor time. With a sanitizer, the same span takes many times as much. */
#ifdef TIDEMILL_DEBUG
#define SHARE_MS 10000
#else
#define SHARE_MS 250
#endif

/* ioprio_set(2). The idle class could wait for ever behind a job that syncs all the time. */
#define IO_OF_THREAD          1
#define IO_BEST_EFFORT_LOWEST (2 << 13 | 7)

static int lower_thread(void *context, const char *name)
{
    pid_t thread = (pid_t)strtol(name, NULL, 10);
    (void)context;
    (void)sched_setscheduler(thread, SCHED_IDLE, &(struct sched_param){0});
    (void)syscall(SYS_ioprio_set, IO_OF_THREAD, thread, IO_BEST_EFFORT_LOWEST);
    return 0;
}

bool priority_lower_when_due(void)
{
    struct timespec used;
    int64_t share_ms = (int64_t)failpoint_limit("TIDEMILL_TEST_SHARE_MS", SHARE_MS);
    if (clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &used) != 0 ||
        used.tv_sec * 1000 + used.tv_nsec / 1000000 < share_ms) {
        return false;
    }
    (void)disk_list(&disk_real, "/proc/self/task", lower_thread, NULL, NULL);
    return true;
}
