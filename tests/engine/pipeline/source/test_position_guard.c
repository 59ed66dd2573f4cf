/* Goal: only v2 refuses, and a refusal names just the ways that can work.
 * Method: the table of the header, row by row. */
#include <string.h>

#include "pipeline/source/position_guard.h"
#include "testing.h"

static const struct position_guard strict = {.name = "n",
                                             .resets = " --reset-state s",
                                             .is_strict = true,
                                             .has_state = true,
                                             .keeps_state = true};

static void each_finding_has_its_way(void **state)
{
    (void)state;
    for (enum position_finding f = POSITION_ON_OTHER_DATA; f <= POSITION_MISSING; f++) {
        struct position_guard g = strict;
        assert_int_equal(position_guard_judge(&g, f), POSITION_REFUSE);
        g.is_adopted = true;
        assert_int_equal(position_guard_judge(&g, f),
                         f == POSITION_MISSING ? POSITION_REFUSE : POSITION_GO_ON);
        position_guard_note_records(&g);
        assert_int_equal(position_guard_judge(&g, f), POSITION_REFUSE);
        g.keeps_state = false;
        assert_int_equal(position_guard_judge(&g, f), POSITION_START);
        g = strict;
        g.is_strict = false;
        g.is_named = true;
        bool is_unsure = f == POSITION_IN_DOUBT || f == POSITION_SUSPECT;
        assert_int_equal(position_guard_judge(&g, f), is_unsure ? POSITION_GO_ON : POSITION_START);
    }
}

static void signs_of_other_data_are_refused_without_a_state_too(void **state)
{
    (void)state;
    struct error e;
    struct position_guard g = {.name = "n", .is_strict = true};
    assert_int_equal(position_guard_explain(&g, POSITION_SUSPECT, "why", &e), MILL_EREFUSED);
    assert_non_null(strstr(e.message, "--adopt n\n"));
    assert_null(strstr(e.message, "state"));
}

static void a_missing_position_cannot_be_adopted(void **state)
{
    (void)state;
    struct error e;
    assert_int_equal(position_guard_explain(&strict, POSITION_IN_DOUBT, "why", &e), MILL_EREFUSED);
    assert_non_null(strstr(e.message, "--adopt n\n"));
    assert_int_equal(position_guard_explain(&strict, POSITION_MISSING, "why", &e), MILL_EREFUSED);
    assert_null(strstr(e.message, "--adopt"));
    assert_non_null(strstr(e.message, "--reread n --reset-state s"));
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_finding_has_its_way),
        cmocka_unit_test(signs_of_other_data_are_refused_without_a_state_too),
        cmocka_unit_test(a_missing_position_cannot_be_adopted),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
