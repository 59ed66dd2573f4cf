/* Goal: no document that was not stored goes unnoticed. Method: answers with two items. */
#include "output/http/bulk_answer.h"
#include "testing.h"

#define ITEMS(created, indexed)                                                                    \
    "{\"errors\":true,\"items\":[{\"create\":{\"status\":" #created                                \
    "}},{\"index\":{\"status\":" #indexed "}}]}"

static int judge(const char *text)
{
    return bulk_answer_judge((struct slice){text, strlen(text)}, NULL);
}

static void the_worst_item_decides(void **state)
{
    (void)state;
    assert_int_equal(judge("{\"errors\":false}"), 0);
    assert_int_equal(judge(ITEMS(409, 200)), 0);
    assert_int_equal(judge(ITEMS(201, 400)), MILL_EREJECTED);
    assert_int_equal(judge(ITEMS(429, 400)), MILL_EDOWN);
    assert_int_equal(judge(ITEMS(400, 403)), MILL_EFAILED);
}

static void another_answer_is_a_failure(void **state)
{
    (void)state;
    assert_int_equal(judge(""), MILL_EFAILED);
    assert_int_equal(judge("<html>"), MILL_EFAILED);
    assert_int_equal(judge("{\"items\":[1]}"), MILL_EFAILED);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_worst_item_decides),
        cmocka_unit_test(another_answer_is_a_failure),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
