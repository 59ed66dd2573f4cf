/*
 * Starts every thread of the engine's own.
 */
#pragma once

#include <pthread.h>
#include <signal.h>

/** Start a thread that gets no signals: those are the coordinator's. @return 0, or an errno */
static inline int thread_try_start(pthread_t *thread, void *(*run)(void *context), void *context)
{
    sigset_t all;
    sigset_t before;
    sigfillset(&all);
    sigdelset(&all, SIGTTIN); /* else a job in the background fails to read its terminal */
    pthread_sigmask(SIG_SETMASK, &all, &before);
    int rc = pthread_create(thread, NULL, run, context);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    return rc;
}

/** End the process with exit code 1 and one line, as when memory runs out. In check.c.
 *  @param failure  the errno of a thread that could not be started */
__attribute__((noreturn, cold)) void thread_end_process(int failure);

/** Start a thread without which the program cannot go on. */
static inline void thread_start(pthread_t *thread, void *(*run)(void *context), void *context)
{
    int rc = thread_try_start(thread, run, context);
    if (rc != 0) {
        thread_end_process(rc);
    }
}
