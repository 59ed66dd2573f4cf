/* Goal: a runner can be run step by step, and closed however far it has come. Method: jobs in
 * memory. */
#include <stdio.h>

#include "run_world.h"

static void steps_end_after_each_epoch(void **state)
{
    struct run *x = *state;
    run_plan(x, "", "values:to_stdout()");
    run_queue(x, "[1]");
    run_queue(x, "[2]");
    assert_int_equal(run_open(x), 0);
    for (int i = 1; i <= 2; i++) {
        char expected[16];
        snprintf(expected, sizeof expected, "%d\n", i);
        assert_int_equal(run_step(x), 0);
        assert_string_equal(x->rows[0], expected);
        assert_int_equal(x->runner.now->driver.last.number, i);
    }
    assert_int_equal(run_step(x), 0);
    assert_string_equal(x->rows[0], "");
}

static void print_is_sorted_by_key_in_steps_too(void **state)
{
    struct run *x = *state;
    run_plan(x, "", "values:map_to_pair(function(v) return v, 1 end):print()");
    run_queue(x, "[3,1,2]");
    assert_int_equal(run_open(x), 0);
    assert_int_equal(run_step(x), 0);
    assert_string_equal(x->rows[0], "[1,1]\n[2,1]\n[3,1]\n");
}

static void a_start_that_is_refused_can_be_closed(void **state)
{
    struct run *x = *state;
    run_plan(x, "", "values:to_stdout()");
    x->data = memory_text(run_path(x, "data"));
    x->options.job.capture = false;
    assert_int_equal(run_open(x), 0);
    struct runner second;
    assert_int_equal(runner_open(&second, &x->options, &x->error), MILL_EREFUSED);
    runner_close(&second);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, run_begin_test, run_end_test)

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        TEST(steps_end_after_each_epoch),
        TEST(print_is_sorted_by_key_in_steps_too),
        TEST(a_start_that_is_refused_can_be_closed),
    };
    return cmocka_run_group_tests(tests, job_group_begin, job_group_end);
}
