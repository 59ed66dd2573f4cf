#include "change/fork/priority.h"

#include <sched.h>
#include <semaphore.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"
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

static int64_t read_ms(clockid_t clock)
{
    return clock_system_ns(clock) / 1000000;
}

static int64_t used_ms(void)
{
    return read_ms(CLOCK_PROCESS_CPUTIME_ID);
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

#define WATCH_NS   10000000L
#define NICE_STEP  10 /* a tenth of a processor that another thread wants too; see sched(7) */
#define MEASURE_MS 200
#define TRUSTED_MS 60000 /* the next entry begins with a measurement that is younger */

struct priority_watch {
    sem_t end;
    clockid_t main_clock;
    cpu_set_t cores; /* that the main thread may use otherwise */
    int nice;
    bool has_spare_time; /* the machine had, in the last measurement */
    int64_t since_ms;    /* the start of this measurement; 0: none */
    int64_t used_ms;     /* by the lowered threads, until then */
};

static int lower_other_thread(void *context, const char *name)
{
    const struct priority_watch *w = context;
    pid_t thread = (pid_t)strtol(name, NULL, 10);
    if (thread == getpid() || thread == thread_id()) {
        return 0;
    }
    (void)setpriority(PRIO_PROCESS, (id_t)thread, w->nice);
    return w->has_spare_time ? lower_thread(NULL, name) : 0;
}

/* Time is spare if the threads get far more than their nice value secures: half of a processor,
 * and a fifth of all. It stays so until they starve. */
static void measure(struct priority_watch *w)
{
    int64_t now_ms = read_ms(CLOCK_MONOTONIC);
    int64_t passed_ms = now_ms - w->since_ms;
    if (passed_ms >= MEASURE_MS) {
        int64_t got_ms = used_ms() - read_ms(w->main_clock) - w->used_ms;
        if (w->since_ms != 0 && w->has_spare_time) {
            w->has_spare_time = got_ms * 50 >= passed_ms;
        } else if (w->since_ms != 0) {
            w->has_spare_time =
                got_ms * 2 >= passed_ms && got_ms * 5 >= passed_ms * sysconf(_SC_NPROCESSORS_ONLN);
        }
        w->since_ms = now_ms;
        w->used_ms += got_ms;
    }
}

static void *watch_threads(void *context)
{
    struct priority_watch *w = context;
    struct timespec until;
    do {
        if (used_ms() >= share_ms()) {
            measure(w);
            (void)disk_list(&disk_real, "/proc/self/task", lower_other_thread, w, NULL);
        }
        (void)clock_gettime(CLOCK_REALTIME, &until);
        until.tv_sec += (until.tv_nsec + WATCH_NS) / 1000000000;
        until.tv_nsec = (until.tv_nsec + WATCH_NS) % 1000000000;
    } while (sem_timedwait(&w->end, &until) != 0);
    return NULL;
}

/* A low priority is not enough: a job's threads wake more slowly if no core is idle. Threads that
 * start from now on inherit the set. */
static void leave_half_of(cpu_set_t cores)
{
    int kept = (CPU_COUNT(&cores) + 1) / 2;
    for (size_t i = 0; CPU_COUNT(&cores) > kept; i++) {
        CPU_CLR(i, &cores);
    }
    (void)sched_setaffinity(0, sizeof cores, &cores);
}

void priority_watch_threads(bool is_on)
{
    static bool was_on;
    static pthread_t watcher;
    static struct priority_watch w;
    if (is_on && !was_on) {
        w.nice = getpriority(PRIO_PROCESS, 0) + NICE_STEP;
        w.has_spare_time &= read_ms(CLOCK_MONOTONIC) - w.since_ms < TRUSTED_MS;
        w.since_ms = 0;
        (void)pthread_getcpuclockid(pthread_self(), &w.main_clock);
        (void)sched_getaffinity(0, sizeof w.cores, &w.cores);
        leave_half_of(w.cores);
        sem_init(&w.end, 0, 0);
        thread_start(&watcher, watch_threads, &w);
    } else if (was_on && !is_on) {
        sem_post(&w.end);
        pthread_join(watcher, NULL);
        sem_destroy(&w.end);
        (void)sched_setaffinity(0, sizeof w.cores, &w.cores);
    }
    was_on = is_on;
}
