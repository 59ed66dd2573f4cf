#include "change/fork/priority.h"

#include <sched.h>
#include <semaphore.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include "base/disk.h"
#include "base/log.h"
#include "base/machine/environment.h"
#include "base/thread.h"

/* Processor time at normal priority. With a sanitizer, the same span takes many times as much. */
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

static int64_t share_ms(void)
{
    const char *text = environment_text("TIDEMILL_FORK_SHARE_MS", NULL);
    if (text == NULL) {
        return SHARE_MS;
    }
    char *end = NULL;
    int64_t ms = strtoll(text, &end, 10);
    if (*end != '\0' || ms < 0) {
        log_warn_once("fork share", "TIDEMILL_FORK_SHARE_MS is not a number of ms; taking %d",
                      SHARE_MS);
        return SHARE_MS;
    }
    return ms;
}

static int64_t used_ms(void)
{
    struct timespec used = {0, 0};
    (void)clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &used);
    return used.tv_sec * 1000 + used.tv_nsec / 1000000;
}

bool priority_lower_when_due(void)
{
    if (used_ms() < share_ms()) {
        return false;
    }
    (void)disk_list(&disk_real, "/proc/self/task", lower_thread, NULL, NULL);
    return true;
}

/* --- a process that goes on afterwards --- */

#define WATCH_NS 10000000L

static int lower_other_thread(void *context, const char *name)
{
    pid_t thread = (pid_t)strtol(name, NULL, 10);
    return thread == getpid() || thread == thread_id() ? 0 : lower_thread(context, name);
}

static void *watch_threads(void *end)
{
    int64_t begin_ms = used_ms();
    struct timespec until;
    do {
        if (used_ms() - begin_ms >= share_ms()) {
            (void)disk_list(&disk_real, "/proc/self/task", lower_other_thread, NULL, NULL);
        }
        (void)clock_gettime(CLOCK_REALTIME, &until);
        until.tv_sec += (until.tv_nsec + WATCH_NS) / 1000000000;
        until.tv_nsec = (until.tv_nsec + WATCH_NS) % 1000000000;
    } while (sem_timedwait(end, &until) != 0);
    return NULL;
}

void priority_watch_threads(bool is_on)
{
    static bool was_on;
    static pthread_t watcher;
    static sem_t end;
    if (is_on && !was_on) {
        sem_init(&end, 0, 0);
        thread_start(&watcher, watch_threads, &end);
    } else if (was_on && !is_on) {
        sem_post(&end);
        pthread_join(watcher, NULL);
        sem_destroy(&end);
    }
    was_on = is_on;
}
