/* Goal: a job without input stores its silence only while something waits for the clock, and ever
 * more rarely. Method: whole epochs without threads or real time (epoch_world.h). */
#include "base/text.h"
#include "epoch_world.h"
#include "job/epoch/silence.h"

#define MINUTE_MS INT64_C(60000)

/* Reads one batch, then nothing for an hour. @return how many epochs were stored */
static uint64_t run_for_an_hour(void **state, const char *steps)
{
    struct epochs *x = *state;
    OWNED char *script = text_format("values:event_time(function() return 1000 end)"
                                     ":map_to_pair(function(v) return v, 1 end):%s"
                                     ":to_files('FOLDER/out')",
                                     steps);
    epochs_plan(x, "batch = '1s', workers = 1", script);
    run_queue(x->run, "[1,2]");
    x->run->options.job.mode.is_bounded = false;
    run_publish(x->run);
    x->run->options.job.mode.clock = MODE_CLOCK_MACHINE;
    epochs_open(x);
    while (x->count < 3600) {
        epochs_commit(x);
    }
    return x->driver.last.number;
}

static void a_long_wait_is_saved_ever_more_rarely(void **state)
{
    assert_in_range(run_for_an_hour(state, "alert{silent_after = '1d'}"), 30, 70);
}

static void nothing_is_saved_once_all_windows_have_closed(void **state)
{
    assert_in_range(run_for_an_hour(state, "tumbling('2s'):count()"), 10, 25);
}

static void nothing_is_saved_for_state_that_the_clock_leaves_alone(void **state)
{
    assert_in_range(run_for_an_hour(state, "running():count()"), 1, 2);
}

static void the_gap_grows_with_the_run_and_the_silence(void **state)
{
    (void)state;
    assert_int_equal(silence_gap_ms(0, 0), 900);
    assert_int_equal(silence_gap_ms(40000, 0), 5000);
    assert_int_equal(silence_gap_ms(600 * MINUTE_MS, 0), 10000);
    assert_int_equal(silence_gap_ms(600 * MINUTE_MS, 8 * MINUTE_MS), MINUTE_MS);
    assert_int_equal(silence_gap_ms(600 * MINUTE_MS, 600 * MINUTE_MS), 10 * MINUTE_MS);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, epochs_begin_test, epochs_end_test)

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        TEST(a_long_wait_is_saved_ever_more_rarely),
        TEST(nothing_is_saved_once_all_windows_have_closed),
        TEST(nothing_is_saved_for_state_that_the_clock_leaves_alone),
        cmocka_unit_test(the_gap_grows_with_the_run_and_the_silence),
    };
    return cmocka_run_group_tests(tests, job_group_begin, job_group_end);
}
