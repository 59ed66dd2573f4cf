/* A machine's clocks, name and random numbers. */
#include <poll.h>
#include <stdio.h>
#include <sys/random.h>
#include <time.h>
#include <unistd.h>

#include "base/check.h"
#include "system/fibers.h"
#include "system/wrap.h"

#define BOOT_US (1800000000 * SECOND)

WRAP(int, clock_gettime, clockid_t clock, struct timespec *t)
{
    int64_t us = now_us();
    if (clock == CLOCK_REALTIME) {
        us += BOOT_US + fiber_self()->process->machine->clock_ahead_us;
    }
    *t = (struct timespec){us / SECOND, us % SECOND * 1000};
    return 0;
}

WRAP(time_t, time, time_t *result)
{
    struct timespec t;
    clock_gettime(CLOCK_REALTIME, &t);
    check(result == NULL);
    return t.tv_sec;
}

WRAP(int, usleep, useconds_t us)
{
    fiber_sleep(us);
    return 0;
}

WRAP(int, nanosleep, const struct timespec *time, struct timespec *left)
{
    (void)left;
    fiber_sleep(time->tv_sec * SECOND + time->tv_nsec / 1000);
    return 0;
}

WRAP(int, poll, struct pollfd *files, nfds_t count, int ms)
{
    (void)files;
    check(count == 0);
    fiber_sleep(ms * MS);
    return 0;
}

WRAP(int, gethostname, char *name, size_t size)
{
    snprintf(name, size, "%s", fiber_self()->process->machine->name);
    return 0;
}

WRAP(ssize_t, getrandom, void *into, size_t size, unsigned flags)
{
    (void)flags;
    for (size_t i = 0; i < size; i++) {
        ((uint8_t *)into)[i] = (uint8_t)random_below(256);
    }
    return (ssize_t)size;
}
