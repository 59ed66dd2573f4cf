/* Goal: skips end a wait timer once, and no other timer.
 * Method: timers of hours, on a loop of the test's own. */
#include "base/wait_clock.h"
#include "pipeline/receive/wait_timer.h"
#include "testing.h"

#define HOUR_MS 3600000

static void count_end(void *count)
{
    ++*(int *)count;
}

static void fail_deadline(uv_timer_t *timer)
{
    (void)timer;
    fail_msg("a timer in real time has ended");
}

static void skip_hour(uv_loop_t *loop)
{
    wait_clock_skip(HOUR_MS * INT64_C(1000));
    wait_timers_update(loop);
}

static void skips_end_only_a_wait_timer_that_runs(void **state)
{
    (void)state;
    uv_loop_t loop;
    uv_timer_t deadline = {0};
    struct wait_timer t;
    int count = 0;
    wait_clock_allow_skips();
    assert_int_equal(uv_loop_init(&loop), 0);
    uv_timer_init(&loop, &deadline);
    uv_timer_start(&deadline, fail_deadline, HOUR_MS, 0);
    wait_timer_init(&t, &loop, count_end, &count);
    wait_timer_start(&t, 2 * HOUR_MS);
    for (int hours = 1; hours <= 3; hours++) {
        skip_hour(&loop);
        assert_int_equal(count, hours >= 2);
    }
    wait_timer_start(&t, HOUR_MS + 20); /* real time does the rest */
    skip_hour(&loop);
    uv_timer_stop(&deadline);
    while (count < 2) {
        uv_run(&loop, UV_RUN_ONCE);
    }
    uv_close((uv_handle_t *)&deadline, NULL);
    uv_close((uv_handle_t *)&t.uv, NULL);
    uv_run(&loop, UV_RUN_DEFAULT);
    assert_int_equal(uv_loop_close(&loop), 0);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(skips_end_only_a_wait_timer_that_runs),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
