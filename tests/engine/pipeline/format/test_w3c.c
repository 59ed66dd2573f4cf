/* Goal: lines that say what a W3C log is are told from rows, and name its fields.
 * Method: lines as CloudFront, IIS, Exchange and others write them. */
#include "pipeline/format/w3c.h"
#include "testing.h"

static struct slice text(const char *s)
{
    return (struct slice){s, strlen(s)};
}

static void directives_are_told_from_rows(void **state)
{
    (void)state;
    assert_true(w3c_is_directive(text("#Version: 1.0")));
    assert_true(w3c_is_directive(text("#Fields: date time")));
    assert_true(w3c_is_directive(text("#Date: 2024-05-01 00:00:00")));
    assert_false(w3c_is_directive(text("#fields")));
    assert_false(w3c_is_directive(text("# Fields: a")));
    assert_false(w3c_is_directive(text("2024-05-01 #Fields: a")));
    assert_false(w3c_is_directive(text("")));
}

static void fields_have_names(void **state)
{
    struct slice names;
    (void)state;
    assert_true(w3c_has_fields(text("#Fields: date cs(Host) "), &names));
    assert_true(slice_is(names, "date cs(Host)"));
    assert_true(w3c_has_fields(text("#Fields:\tdate"), &names));
    assert_true(slice_is(names, "date"));
    assert_true(w3c_has_fields(text("#Fields:"), &names));
    assert_int_equal(names.size, 0);
    assert_false(w3c_has_fields(text("#Field"), &names));
}

static void separators_are_found(void **state)
{
    (void)state;
    assert_int_equal(w3c_separator(text("a b"), text("1\t2 3")), '\t');
    assert_int_equal(w3c_separator(text("a b"), text("1 2,3")), ' ');
    assert_int_equal(w3c_separator(text("a,b"), text("1 2\t,3")), ',');
    assert_int_equal(w3c_separator((struct slice){NULL, 0}, (struct slice){NULL, 0}), ' ');
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(directives_are_told_from_rows),
        cmocka_unit_test(fields_have_names),
        cmocka_unit_test(separators_are_found),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
