/* Goal: a row is told of the recent events of its own key, once. Method: single cases. */
#include "operators/changes/misses.h"
#include "testing.h"

static void a_row_gets_the_recent_misses_of_its_key_once(void **state)
{
    (void)state;
    static struct misses m;
    misses_add(&m, 7, 2, 1000);
    misses_add(&m, 7, 3, 2000);
    assert_int_equal(misses_take(&m, 7 + MISSES_SLOTS, 2000), 0);
    assert_int_equal(misses_take(&m, 7, 2000 + MISSES_KEPT_MS), 5);
    assert_int_equal(misses_take(&m, 7, 2000 + MISSES_KEPT_MS), 0);
}

static void old_misses_and_those_of_other_keys_are_not_counted(void **state)
{
    (void)state;
    static struct misses m;
    misses_add(&m, 7, 2, 1000);
    assert_int_equal(misses_take(&m, 7, 1001 + MISSES_KEPT_MS), 0);
    misses_add(&m, 7, 2, 1000);
    misses_add(&m, 7, 1, 1001 + MISSES_KEPT_MS);
    assert_int_equal(misses_take(&m, 7, 1001 + MISSES_KEPT_MS), 1);
    misses_add(&m, 7, 2, 1000);
    misses_add(&m, 7 + MISSES_SLOTS, 1, 1000);
    assert_int_equal(misses_take(&m, 7 + MISSES_SLOTS, 1000), 1);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_row_gets_the_recent_misses_of_its_key_once),
        cmocka_unit_test(old_misses_and_those_of_other_keys_are_not_counted),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
