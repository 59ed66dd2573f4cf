/* Goal: a decision is found by its kind and name only, a path whatever slashes end it, and each
 * option has its words. Method: a list of each kind. */
#include "base/overrides.h"
#include "testing.h"

static void every_option_is_found_by_its_text(void **state)
{
    (void)state;
    for (enum override_kind kind = 0; kind < OVERRIDE_COUNT; kind++) {
        assert_int_equal(override_of_option(override_option(kind)), kind);
        assert_int_equal(override_option(kind)[0], '-');
        assert_int_not_equal(override_idle(kind)[0], '\0');
    }
    assert_int_equal(override_of_option("--fresh"), OVERRIDE_COUNT);
    assert_int_equal(override_of_option(""), OVERRIDE_COUNT);
}

static void an_override_is_about_one_path(void **state)
{
    (void)state;
    struct override items[] = {{OVERRIDE_ADOPT, "a", false}, {OVERRIDE_REREAD, "b", false}};
    struct overrides list = {items, 2};
    assert_ptr_equal(overrides_find_path(&list, OVERRIDE_ADOPT, "a"), &items[0]);
    assert_ptr_equal(overrides_find_path(&list, OVERRIDE_REREAD, "b"), &items[1]);
    assert_null(overrides_find_path(&list, OVERRIDE_ADOPT, "b"));
    assert_null(overrides_find_path(NULL, OVERRIDE_ADOPT, "a"));
}

static void slashes_at_the_end_make_no_other_path(void **state)
{
    (void)state;
    struct override items[] = {{OVERRIDE_ADOPT, "out//", false}, {OVERRIDE_ADOPT, "/", false}};
    struct overrides list = {items, 2};
    assert_ptr_equal(overrides_find_path(&list, OVERRIDE_ADOPT, "out"), &items[0]);
    assert_ptr_equal(overrides_find_path(&list, OVERRIDE_ADOPT, "//"), &items[1]);
    assert_null(overrides_find_path(&list, OVERRIDE_ADOPT, "ou"));
    assert_null(overrides_find_path(&list, OVERRIDE_ADOPT, "out/in"));
}

static void a_name_that_nothing_has_is_refused_with_what_there_is(void **state)
{
    (void)state;
    const struct override c = {OVERRIDE_DROP_STATE, "x", false};
    struct error e;
    struct buffer names;
    buffer_init(&names, 10);
    assert_int_equal(override_refuse(&c, "state", &names, &e), MILL_EINVAL);
    assert_string_equal(e.message,
                        "--drop-state x: there is no such state, and there are no others");
    buffer_init(&names, 10);
    override_add_name(&names, "one");
    override_add_name(&names, "two");
    override_add_name(&names, "three");
    override_add_name(&names, "4");
    override_refuse(&c, "state", &names, &e);
    assert_string_equal(e.message,
                        "--drop-state x: there is no such state; choose from: one, two, and more");
    buffer_deinit(&names);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_option_is_found_by_its_text),
        cmocka_unit_test(an_override_is_about_one_path),
        cmocka_unit_test(a_name_that_nothing_has_is_refused_with_what_there_is),
        cmocka_unit_test(slashes_at_the_end_make_no_other_path),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
