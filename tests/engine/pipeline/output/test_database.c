/* Goal: only a late commit of our own counts as done. Method: each mark that a transaction can
 * meet. */
#include "database_world.h"
#include "pipeline/output/database.h"

static void an_unexpected_mark_is_judged(void **state)
{
    (void)state;
    struct graph_output graph = {.target = "t"};
    struct database b = {.remote = {.base.graph = &graph, .mark = {7, 4, 0, 0}}};
    struct mark wanted = {7, 5, 0, .id = 55};
    assert_int_equal(database_judge_mark(&b, &(struct mark){7, 5, 0, .id = 56}, &wanted, NULL),
                     MILL_EDOWN);
    assert_int_equal(database_judge_mark(&b, &(struct mark){7, 5, 0, .id = 55}, &wanted, NULL), 0);
    assert_int_equal(database_judge_mark(&b, &(struct mark){8, 5, 0, .id = 0}, &wanted, NULL),
                     MILL_EDOWN);
    assert_int_equal(database_judge_mark(&b, &(struct mark){7, 6, 0, .id = 0}, &wanted, NULL),
                     MILL_EDOWN);
    assert_int_equal(database_judge_mark(&b, &(struct mark){7, 3, 0, .id = 0}, &wanted, NULL),
                     MILL_EDOWN);
    database_committed(&b);
    assert_int_equal(database_judge_mark(&b, &(struct mark){7, 5, 0, .id = 55}, &wanted, NULL),
                     MILL_EREFUSED);
}

static void errors_end_a_job_only_at_its_start(void **state)
{
    (void)state;
    struct database b = {0};
    struct error e = {0};
    assert_int_equal(database_judge_error(&b, MILL_EIO, &e), MILL_EIO);
    database_connected(&b, &(struct mark){0}, 0);
    assert_int_equal(database_judge_error(&b, MILL_EIO, &e), MILL_EDOWN);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_unexpected_mark_is_judged),
        cmocka_unit_test(errors_end_a_job_only_at_its_start),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
