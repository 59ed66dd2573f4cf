/* Goal: the borders of a leap are at a tenth, exactly. Method: values at them and next to them. */
#include "operators/meters/meter_counter.h"
#include "testing.h"

static void a_leap_is_more_than_a_tenth(void **unused)
{
    (void)unused;
    assert_true(counter_leaps(100, 89) && counter_leaps(100, 111));
    assert_false(counter_leaps(100, 90) || counter_leaps(100, 110) || counter_leaps(0, 1e9));
    assert_true(counter_is_glitch(100, 0, 90) && !counter_is_glitch(100, 0, 89));
    assert_true(counter_is_glitch(100, 1000, 899) && !counter_is_glitch(100, 1000, 900));
}

static void a_fall_costs_what_it_would_count(void **unused)
{
    (void)unused;
    assert_true(counter_fall_is_costly(100, 11, 0) && !counter_fall_is_costly(100, 10, 0));
    assert_true(counter_fall_is_costly(600, 0, 1000) && !counter_fall_is_costly(990, 5, 1000));
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_leap_is_more_than_a_tenth),
        cmocka_unit_test(a_fall_costs_what_it_would_count),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
