/*
 * Threads that work beside the coordinator.
 */
#pragma once

#include <pthread.h>
#include <signal.h>

#include "base/check.h"

/** Start a thread that gets no signals: those are the coordinator's. */
static inline void thread_start(pthread_t *thread, void *(*run)(void *context), void *context)
{
    sigset_t all;
    sigset_t before;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    int rc = pthread_create(thread, NULL, run, context);
    check(rc == 0);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
}
