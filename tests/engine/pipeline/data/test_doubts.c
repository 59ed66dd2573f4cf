/* Goal: a doubt about a name waits until it is due, and ends when the name occurs. Method: calls,
 * and the list of warnings. */
#include "pipeline/data/doubts.h"
#include "testing.h"

static uint32_t count_listed(void)
{
    OWNED_TEXTS list = {0};
    doubts_list(&list);
    return list.count;
}

static void a_warning_waits_for_enough_misses_and_is_withdrawn(void **state)
{
    (void)state;
    doubts_forget_suspected();
    uint32_t before = count_listed();
    mill_doubt_missed("rare", "no rare", DOUBTS_MISSES_MAX - 1);
    assert_int_equal(before, count_listed());
    mill_doubt_missed("rare", "no rare", DOUBTS_MISSES_MAX);
    assert_int_equal(before + 1, count_listed());
    mill_doubt_found("rare");
    assert_int_equal(before, count_listed());
}

static void a_name_that_one_thread_has_found_is_not_doubted(void **state)
{
    (void)state;
    doubts_forget_suspected();
    uint32_t before = count_listed();
    mill_doubt_found("seen");
    mill_doubt_missed("seen", "no seen", DOUBTS_MISSES_MAX);
    doubts_note_suspected();
    assert_int_equal(before, count_listed());
}

static void each_round_keeps_its_first_value(void **state)
{
    (void)state;
    doubts_forget_suspected();
    assert_true(mill_doubt_first("a", 1, -1) < 0);
    assert_int_equal(0, mill_doubt_first("a", 1, 0));
    assert_int_equal(0, mill_doubt_first("a", 1, 7));
    assert_int_equal(0, mill_doubt_first("a", 1, -1));
    assert_int_equal(8, mill_doubt_first("b", 1, 8));
    assert_int_equal(9, mill_doubt_first("a", 2, 9));
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_warning_waits_for_enough_misses_and_is_withdrawn),
        cmocka_unit_test(a_name_that_one_thread_has_found_is_not_doubted),
        cmocka_unit_test(each_round_keeps_its_first_value),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
