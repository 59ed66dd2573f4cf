#include "base/wait_clock.h"

#include <stdatomic.h>

#include "base/backoff.h"
#include "base/check.h"
#include "base/clock.h"
#include "base/failpoint.h"

/* Waiting threads look for skips this often. To wake them, a skip would need all their locks. */
#define SKIP_LOOK_US 20000
/* Advances that are refused skip too, so the end of the job's calendar does not limit the sum. */
#define SKIPPED_US_MAX (INT64_MAX / 2)

static struct {
    atomic_bool are_allowed;
    _Atomic int64_t sum_us;
    _Atomic int64_t last_us; /* by clock_elapsed_us; 0: never */
} clock_skips;

int64_t wait_clock_skipped_us(void)
{
    return clock_skips.sum_us;
}

int64_t wait_clock_us(void)
{
    return clock_elapsed_us() + clock_skips.sum_us;
}

uint32_t wait_clock_limit_ms(uint32_t min_ms, uint32_t ms)
{
    int64_t last_us = clock_skips.last_us;
    int64_t limit_ms = last_us == 0 ? ms : min_ms + (clock_elapsed_us() - last_us) / 1000;
    return limit_ms < ms ? (uint32_t)limit_ms : ms;
}

uint32_t wait_clock_backoff_ms(uint32_t min_ms, uint32_t max_ms, uint32_t attempt)
{
    uint32_t ms = backoff_ms(min_ms, max_ms, attempt, backoff_random());
    return (uint32_t)failpoint_limit("TIDEMILL_TEST_BACKOFF_MS", wait_clock_limit_ms(min_ms, ms));
}

bool wait_clock_wait(pthread_cond_t *condition, pthread_mutex_t *lock, int64_t until_us)
{
    int64_t now_us = clock_elapsed_us();
    int64_t end_us = until_us - clock_skips.sum_us;
    if (end_us <= now_us) {
        return false;
    }
    if (clock_skips.are_allowed && end_us > now_us + SKIP_LOOK_US) {
        end_us = now_us + SKIP_LOOK_US;
    }
    struct timespec end = {end_us / 1000000, end_us % 1000000 * 1000};
    (void)pthread_cond_timedwait(condition, lock, &end);
    return true;
}

void wait_clock_allow_skips(void)
{
    clock_skips.are_allowed = true;
}

void wait_clock_skip(int64_t us)
{
    check(clock_skips.are_allowed && us > 0);
    int64_t room_us = SKIPPED_US_MAX - clock_skips.sum_us;
    clock_skips.last_us = clock_elapsed_us();
    clock_skips.sum_us += us < room_us ? us : room_us;
}
