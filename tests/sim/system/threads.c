/* POSIX threads and libuv's semaphores, as fibers. */
#include <errno.h>
#include <pthread.h>
#include <uv.h>

#include "base/check.h"
#include "system/fibers.h"
#include "system/wrap.h"

WRAP(int, pthread_create, pthread_t *thread, const pthread_attr_t *attributes, void *(*run)(void *),
     void *context)
{
    (void)attributes;
    *thread = (uintptr_t)fiber_start(fiber_self()->process, run, context);
    return 0;
}

WRAP(int, pthread_join, pthread_t thread, void **result)
{
    const struct fiber *f = (const struct fiber *)thread; /* NOLINT(performance-no-int-to-ptr) */
    check(result == NULL);
    while (!f->has_ended) {
        fiber_wait(f, NEVER);
    }
    return 0;
}

WRAP(int, pthread_detach, pthread_t thread)
{
    (void)thread;
    return 0;
}

/* --- locks: the first byte has the state, the second word the process that holds it --- */

enum { FREE, TAKEN, WANTED };

/* All processes share the static locks, and one may be killed while it holds such a lock. */
WRAP(int, pthread_mutex_trylock, pthread_mutex_t *lock)
{
    const struct process **holder = (const struct process **)lock + 1;
    if (*(char *)lock != FREE && (*holder)->state != PROCESS_DEAD) {
        return EBUSY;
    }
    *holder = fiber_self()->process;
    *(char *)lock = TAKEN;
    fiber_self()->lock_count++;
    return 0;
}

WRAP(int, pthread_mutex_lock, pthread_mutex_t *lock)
{
    fiber_preempt();
    while (pthread_mutex_trylock(lock) != 0) {
        *(char *)lock = WANTED;
        fiber_wait(lock, NEVER);
    }
    return 0;
}

WRAP(int, pthread_mutex_unlock, pthread_mutex_t *lock)
{
    check(*(char *)lock != FREE);
    if (*(char *)lock == WANTED) {
        fiber_wake(lock);
    }
    *(char *)lock = FREE;
    fiber_self()->lock_count--;
    return 0;
}

/* --- conditions --- */

static int wait_until(pthread_cond_t *c, pthread_mutex_t *lock, int64_t until_us)
{
    pthread_mutex_unlock(lock);
    fiber_wait(c, until_us);
    pthread_mutex_lock(lock);
    return now_us() >= until_us ? ETIMEDOUT : 0;
}

WRAP(int, pthread_cond_wait, pthread_cond_t *c, pthread_mutex_t *lock)
{
    return wait_until(c, lock, NEVER);
}

/* The engine gives these conditions the monotonic clock. */
WRAP(int, pthread_cond_timedwait, pthread_cond_t *c, pthread_mutex_t *lock,
     const struct timespec *until)
{
    int64_t until_us = until->tv_sec * SECOND + until->tv_nsec / 1000;
    check(until_us - now_us() < 86400 * SECOND);
    return wait_until(c, lock, until_us);
}

WRAP(int, pthread_cond_broadcast, pthread_cond_t *c)
{
    fiber_wake(c);
    return 0;
}

WRAP(int, pthread_cond_signal, pthread_cond_t *c)
{
    return pthread_cond_broadcast(c);
}

/* --- semaphores --- */

WRAP(void, uv_sem_wait, uv_sem_t *s)
{
    while (uv_sem_trywait(s) != 0) {
        fiber_wait(s, NEVER);
    }
}

WRAP(void, uv_sem_post, uv_sem_t *s)
{
    REAL(uv_sem_post)(s);
    fiber_wake(s);
}
