/* Goal: each mode has a row and a name, and no row asks for what the engine cannot give. Method:
 * the table, row by row. */
#include <string.h>

#include "pipeline/flow/mode.h"
#include "testing.h"

static void options_that_name_no_mode_are_live(void **state)
{
    (void)state;
    static const struct mode zero;
    assert_memory_equal(&modes[MODE_LIVE], &zero, sizeof zero);
}

static void each_mode_has_a_name_and_a_row_of_its_own(void **state)
{
    (void)state;
    for (int i = 0; i < MODE_COUNT; i++) {
        assert_non_null(mode_names[i]);
        for (int k = 0; k < i; k++) {
            assert_string_not_equal(mode_names[i], mode_names[k]);
            assert_memory_not_equal(&modes[i], &modes[k], sizeof *modes);
        }
    }
    assert_null(mode_names[MODE_COUNT]);
    assert_string_equal(mode_names[MODE_ONCE], "once");
    assert_string_equal(mode_names[MODE_PROFILE], "profile");
    assert_string_equal(mode_clock_names[MODE_CLOCK_MANUAL], "manual");
}

static void only_real_input_is_published_and_only_after_a_sync(void **state)
{
    (void)state;
    for (const struct mode *m = modes; m < modes + MODE_COUNT; m++) {
        if (m->outputs == MODE_OUTPUTS_PUBLISHED) {
            assert_int_equal(m->input, MODE_INPUT_SOURCES);
            assert_int_not_equal(m->durability, MODE_SYNCS_NOTHING);
            assert_true(m->voice == MODE_SAYS_ALL && !m->tries_lookups && !m->tries_held);
        }
    }
}

static void a_run_that_ends_or_is_stepped_stores_every_epoch(void **state)
{
    (void)state;
    for (const struct mode *m = modes; m < modes + MODE_COUNT; m++) {
        bool stores_all = m->is_bounded || m->outputs == MODE_OUTPUTS_CAPTURED;
        assert_int_equal(m->durability == MODE_SYNCS_ALL, stores_all);
    }
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(options_that_name_no_mode_are_live),
        cmocka_unit_test(each_mode_has_a_name_and_a_row_of_its_own),
        cmocka_unit_test(only_real_input_is_published_and_only_after_a_sync),
        cmocka_unit_test(a_run_that_ends_or_is_stepped_stores_every_epoch),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
