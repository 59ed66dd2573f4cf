/* Goal: a wait ends by real time or by skips, and the back-off after a skip is short.
 * Method: waits of an hour, which only a skip can end. */
#include "base/clock.h"
#include "base/lock.h"
#include "base/thread.h"
#include "base/wait_clock.h"
#include "testing.h"

#define HOUR_MS 3600000
#define HOUR_US (HOUR_MS * INT64_C(1000))

static void *skip_an_hour(void *lock)
{
    LOCKED(lock); /* free once the other thread waits */
    wait_clock_skip(HOUR_US);
    return NULL;
}

static void a_skip_and_real_time_together_end_a_wait(void **state)
{
    (void)state;
    pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
    pthread_cond_t condition;
    pthread_t thread;
    condition_init(&condition);
    wait_clock_allow_skips();
    int64_t begun_us = clock_elapsed_us();
    int64_t until_us = wait_clock_us() + HOUR_US + 30000;
    LOCKED(&lock);
    thread_start(&thread, skip_an_hour, &lock);
    while (wait_clock_wait(&condition, &lock, until_us)) {
    }
    pthread_join(thread, NULL);
    pthread_cond_destroy(&condition);
    assert_in_range(clock_elapsed_us() - begun_us, 30000, HOUR_US - 1);
}

static void after_a_skip_a_backoff_grows_only_with_real_time(void **state)
{
    (void)state;
    int64_t begun_us = clock_elapsed_us();
    wait_clock_allow_skips();
    wait_clock_skip(HOUR_US);
    uint32_t ms = wait_clock_backoff_ms(100, HOUR_MS, 50);
    assert_in_range(ms, 100, 100 + (clock_elapsed_us() - begun_us) / 1000);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_skip_and_real_time_together_end_a_wait),
        cmocka_unit_test(after_a_skip_a_backoff_grows_only_with_real_time),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
