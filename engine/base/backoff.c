#include "base/backoff.h"

#include <sys/random.h>

#include "base/check.h"

uint32_t backoff_ms(uint32_t min_ms, uint32_t max_ms, uint32_t attempt, uint32_t random)
{
    check(min_ms > 0 && min_ms <= max_ms);
    uint64_t doubled = attempt < 32 ? (uint64_t)min_ms << attempt : max_ms;
    if (doubled >= max_ms) {
        return max_ms;
    }
    uint64_t ms = doubled + ((doubled / 4 * random) >> 32);
    return ms < max_ms ? (uint32_t)ms : max_ms;
}

uint32_t backoff_random(void)
{
    uint32_t random = 0;
    return getrandom(&random, sizeof random, GRND_NONBLOCK) == (ssize_t)sizeof random ? random : 0;
}
