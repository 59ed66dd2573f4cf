/* Goal: the kit's marks mean what the engine's do. Method: examples. */
#include "connectors/kit/kit_marks.h"
#include "pipeline/output/mark.h"
#include "testing.h"

static void a_mark_is_judged_by_its_bounds(void **state)
{
    (void)state;
    char text[96];
    mill_kit_mark(2, 3, 5, text, sizeof text);
    assert_int_equal(mill_kit_judge(text, 1, 2), MARK_GOOD);
    assert_int_equal(mill_kit_judge(text, 3, 3), MARK_BEHIND);
    assert_int_equal(mill_kit_judge(text, 1, 1), MARK_AHEAD);
    assert_int_equal(mill_kit_judge("", 0, 0), MARK_UNUSED);
    assert_int_equal(mill_kit_judge("", 0, 1), MARK_MISSING);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_mark_is_judged_by_its_bounds),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
