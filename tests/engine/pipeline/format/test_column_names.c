/* Goal: names of columns are found as people write them, and a misspelt one is guessed.
 * Method: pairs of names; a small table. */
#include <string.h>

#include "pipeline/format/column_names.h"
#include "testing.h"

static struct slice of(const char *text)
{
    return (struct slice){text, strlen(text)};
}

static void are_alike(const char *a, const char *b, bool expected)
{
    assert_int_equal(column_names_are_alike(of(a), of(b)), expected);
    assert_int_equal(column_names_are_alike(of(b), of(a)), expected);
}

static void case_and_blanks_around_do_not_count(void **state)
{
    (void)state;
    are_alike("Order ID", " order id\t", true);
    are_alike("# id", "id", true);
    are_alike("", " ", true);
    are_alike("id", "ids", false);
    are_alike("order id", "orderid", false);
    are_alike("\xc3\xa9t\xc3\xa9", "\xc3\xa9T\xc3\xa9", true);
}

static void a_name_is_found_and_a_misspelt_one_guessed(void **state)
{
    struct field fields[] = {
        {.name = {"id", 2}}, {.name = {"Amount", 6}}, {.name = {"amount ", 7}}};
    struct slice items[] = {{"a", 1}, {"B", 1}};
    struct column_names names = {items, 2};
    (void)state;
    assert_int_equal(column_names_index(&names, of("b")), 1);
    assert_int_equal(column_names_index(&names, of("c")), -1);
    assert_int_equal(column_names_find(fields, 3, of("AMOUNT")), 1);
    fields[1].is_hidden = true;
    assert_int_equal(column_names_find(fields, 3, of("AMOUNT")), 2);
    assert_int_equal(column_names_guess(fields, 3, of("amout")), 1);
    assert_int_equal(column_names_guess(fields, 3, of("maount")), 1);
    assert_int_equal(column_names_guess(fields, 3, of("amo")), -1);
    assert_int_equal(column_names_guess(fields, 3, of("no")), -1);
    char name[100];
    memset(name, 'x', sizeof name);
    assert_int_equal(column_names_guess(fields, 3, (struct slice){name, sizeof name}), -1);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(case_and_blanks_around_do_not_count),
        cmocka_unit_test(a_name_is_found_and_a_misspelt_one_guessed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
