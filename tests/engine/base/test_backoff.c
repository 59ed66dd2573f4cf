/* Goal: waits double, stay within their bounds, and differ between jobs.
 * Method: random bounds of every magnitude, against doubling step by step. */
#include "base/backoff.h"
#include "testing.h"

static void a_wait_is_the_doubled_minimum_and_less_than_a_quarter_more(void **state)
{
    (void)state;
    struct chance c = {1};
    for (uint32_t round = 0; round < rounds(2000); round++) {
        uint32_t max = 1 + chance_below(&c, UINT32_MAX >> chance_below(&c, 32));
        uint32_t min = 1 + (chance_below(&c, max) >> chance_below(&c, 32));
        uint64_t doubled = min;
        for (uint32_t attempt = 0; attempt < 70; attempt++) {
            uint64_t ms = backoff_ms(min, max, attempt, (uint32_t)chance_next(&c));
            assert_int_equal(backoff_ms(min, max, attempt, 0), doubled);
            assert_in_range(ms, doubled, max);
            assert_true(4 * ms < 5 * doubled);
            doubled = 2 * doubled < max ? 2 * doubled : max;
        }
        assert_int_equal(backoff_ms(min, max, UINT32_MAX, UINT32_MAX), max);
    }
}

static void jitter_reaches_every_wait_of_its_range(void **state)
{
    (void)state;
    bool was_seen[25] = {false};
    for (int i = 0; i < 5000; i++) {
        uint32_t ms = backoff_ms(100, 10000, 0, backoff_random());
        assert_in_range(ms, 100, 124);
        was_seen[ms - 100] = true;
    }
    for (size_t i = 0; i < 25; i++) {
        assert_true(was_seen[i]);
    }
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_wait_is_the_doubled_minimum_and_less_than_a_quarter_more),
        cmocka_unit_test(jitter_reaches_every_wait_of_its_range),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
