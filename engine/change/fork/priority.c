#include "change/fork/priority.h"

#include <sched.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/disk.h"

#define NICE 5

/* ioprio_set(2). The idle class could wait for ever behind a job that syncs all the time. */
#define IO_OF_THREAD          1
#define IO_BEST_EFFORT_LOWEST (2 << 13 | 7)

/* On Linux, each thread has its own priorities. */
static int lower_thread(void *context, const char *name)
{
    id_t thread = (id_t)strtol(name, NULL, 10);
    (void)context;
    if (getpriority(PRIO_PROCESS, thread) < NICE) {
        (void)setpriority(PRIO_PROCESS, thread, NICE);
    }
    (void)syscall(SYS_ioprio_set, IO_OF_THREAD, thread, IO_BEST_EFFORT_LOWEST);
    return 0;
}

void priority_give_way(void)
{
    (void)disk_list(&disk_real, "/proc/self/task", lower_thread, NULL, NULL);
}

void priority_leave_cores(bool is_on)
{
    static bool was_on;
    static cpu_set_t all;
    if (is_on && !was_on) {
        (void)sched_getaffinity(0, sizeof all, &all);
        cpu_set_t half = all;
        for (size_t i = 0; CPU_COUNT(&half) > (CPU_COUNT(&all) + 1) / 2; i++) {
            CPU_CLR(i, &half);
        }
        (void)sched_setaffinity(0, sizeof half, &half);
    } else if (was_on && !is_on) {
        (void)sched_setaffinity(0, sizeof all, &all);
    }
    was_on = is_on;
}
