#include "base/profile/activity.h"

#include <errno.h>
#include <pthread.h>
#include <stdatomic.h>
#include <time.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/lock.h"
#include "base/thread.h"

/* A thread that can be sampled. */
struct sampled {
    pid_t id; /* 0: the thread is not in the list */
    clockid_t clock;
    _Atomic(timer_t) timer;
    atomic_bool has_timer;
    atomic_llong taken_ns; /* its clock at the last sample */
    struct sampled *next;
};

_Thread_local volatile struct activity activity;

static _Thread_local struct sampled self;

static struct {
    pthread_mutex_t lock;
    pthread_key_t ending; /* its destructor takes a thread out of the list */
    bool has_key;
    struct sampled *first;
    int64_t interval_us; /* 0: no timers run */
} threads = {.lock = PTHREAD_MUTEX_INITIALIZER};

/* @return 0, or an errno */
static int start_timer(struct sampled *t)
{
    struct sigevent event = {.sigev_notify = SIGEV_THREAD_ID, .sigev_signo = ACTIVITY_SIGNAL};
    event._sigev_un._tid = t->id; /* glibc has no other name for it */
    timer_t timer = NULL;
    if (timer_create(t->clock, &event, &timer) != 0) {
        return errno;
    }
    t->taken_ns = clock_system_ns(t->clock);
    t->timer = timer;
    t->has_timer = true;
    struct timespec each = {threads.interval_us / 1000000, threads.interval_us % 1000000 * 1000};
    return timer_settime(timer, 0, &(struct itimerspec){each, each}, NULL) == 0 ? 0 : errno;
}

static void stop_timer(struct sampled *t)
{
    if (atomic_exchange(&t->has_timer, false)) {
        timer_delete(t->timer);
    }
}

static void forget_thread(void *thread)
{
    LOCKED(&threads.lock);
    struct sampled **at = &threads.first;
    while (*at != thread) {
        at = &(*at)->next;
    }
    stop_timer(*at);
    *at = (*at)->next;
}

static void add_this_thread(void)
{
    sigset_t samples; /* threads begin with all signals blocked */
    sigemptyset(&samples);
    sigaddset(&samples, ACTIVITY_SIGNAL);
    pthread_sigmask(SIG_UNBLOCK, &samples, NULL);
    LOCKED(&threads.lock);
    int rc = threads.has_key ? 0 : pthread_key_create(&threads.ending, forget_thread);
    rc = rc == 0 ? pthread_setspecific(threads.ending, &self) : rc;
    rc = rc == 0 ? pthread_getcpuclockid(pthread_self(), &self.clock) : rc;
    check(rc == 0);
    threads.has_key = true;
    self.id = thread_id();
    self.next = threads.first;
    threads.first = &self;
    if (threads.interval_us > 0) {
        (void)start_timer(&self); /* without a timer, its time is in the row "other" */
    }
}

/* The handler may come between any two stores. It never sees a host without its Lua state. */
static void set(const struct activity *now)
{
    activity.host = NULL;
    activity.lua = now->lua;
    activity.host = now->host;
    activity.label = now->label;
    activity.work = now->work;
}

struct activity activity_begin(struct activity now)
{
    if (self.id == 0) {
        add_this_thread();
    }
    struct activity before = activity;
    set(&now);
    return before;
}

void activity_end(const struct activity *before)
{
    set(before);
}

static void stop_timers(void)
{
    threads.interval_us = 0;
    for (struct sampled *t = threads.first; t != NULL; t = t->next) {
        stop_timer(t);
    }
}

int activity_start_timers(int64_t interval_us, struct error *e)
{
    LOCKED(&threads.lock);
    check(threads.interval_us == 0 && interval_us > 0);
    threads.interval_us = interval_us;
    for (struct sampled *t = threads.first; t != NULL; t = t->next) {
        int why = start_timer(t);
        if (why != 0) {
            stop_timers();
            return error_set_system(e, why, "cannot start a timer to take samples");
        }
    }
    return 0;
}

void activity_stop_timers(void)
{
    LOCKED(&threads.lock);
    stop_timers();
}

int64_t activity_take_used_ns(void)
{
    if (!self.has_timer) {
        return 0;
    }
    int64_t now_ns = clock_system_ns(CLOCK_THREAD_CPUTIME_ID);
    return now_ns - atomic_exchange(&self.taken_ns, now_ns);
}

void activity_stop_own_timer(void)
{
    if (self.has_timer) {
        timer_settime(self.timer, 0, &(struct itimerspec){0}, NULL);
    }
}
