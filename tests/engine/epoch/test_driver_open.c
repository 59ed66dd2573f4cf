/* Goal: a driver goes on where the one before it has ended. Method: epochs without threads. */
#include "epoch_world.h"

/* As a reload does between two epochs. */
static void another_job_goes_on_from_the_last_epoch(void **state)
{
    struct epochs *x = *state;
    static const char script[] = "values:map_to_pair(function(v) return v, 1 end)"
                                 ":update_state_by_key(function(vs, s) return (s or 0) + %d * #vs"
                                 " end):to_stdout()";
    char text[200];
    for (int factor = 1; factor <= 100; factor *= 10) {
        snprintf(text, sizeof text, script, factor);
        epochs_plan(x, "", text);
        for (int i = 0; i < 3; i++) {
            run_queue(x->run, "[7]");
        }
        epochs_open(x);
        epochs_commit(x);
        epochs_close(x);
    }
    epochs_open(x);
    assert_int_equal(x->driver.last.number, 3);
    assert_int_equal(x->driver.last.time_ms, 3000);
    assert_int_equal(epochs_step(x), EPOCHS_FINISHED);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, epochs_begin_test, epochs_end_test)

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        TEST(another_job_goes_on_from_the_last_epoch),
    };
    return cmocka_run_group_tests(tests, job_group_begin, job_group_end);
}
