/* Goal: an epoch that is run again gives the same, without what ran past its deadline; too many of
 * those end the job; a full disk is waited for, wherever it is met. Method: functions that hang;
 * failpoints that say "no space" once; whole epochs without threads or time (epoch_world.h). */
#include <string.h>

#include "base/failpoint.h"
#include "base/text.h"
#include "epoch_world.h"

static void open_job(struct epochs *x, const char *options, const char *script, const char *json)
{
    epochs_plan(x, options, script);
    run_queue(x->run, json);
    run_queue(x->run, json);
    epochs_open(x);
}

static void several_elements_of_an_epoch_are_left_out(void **state)
{
    struct epochs *x = *state;
    open_job(x, "deadline = '100ms', workers = 2",
             "values:map(function(v) if v < 0 then while true do end end return v end):to_stdout()",
             "[1,-1,2,-2,3]");
    epochs_commit(x);
    assert_string_equal(epochs_rows(x, 0), "1\n2\n3\n");
    assert_int_equal(x->report.sum.errors, 2);
    assert_int_equal(x->driver.rerun.strikes, 2);
    epochs_commit(x);
    assert_string_equal(epochs_rows(x, 0), "1\n2\n3\n");
}

static void more_than_max_strikes_end_the_job(void **state)
{
    struct epochs *x = *state;
    open_job(x, "deadline = '50ms', max_strikes = 2",
             "values:map(function(v) if v < 0 then while true do end end return v end):to_stdout()",
             "[-1,-2,-3]");
    assert_int_equal(epochs_step(x), EPOCHS_FAILED);
    assert_non_null(strstr(x->error.message, "more often in one batch than max_strikes = 2"));
    assert_int_equal(x->driver.last.number, 0);
}

/* What the first run counted, kept and wrote is not in the second. */
static void nothing_of_the_first_run_is_left(void **state)
{
    struct epochs *x = *state;
    open_job(x, "deadline = '100ms', workers = 2",
             "local s = values:map_to_pair(function(v) return v % 2, v end)\n"
             "s:reduce_by_key(mill.sum):map(function(k, v) return {k, v} end):to_stdout()\n"
             "s:update_state_by_key(function(vs, s, k) if k == 1 and vs[1] then"
             " while true do end end return (s or 0) + #vs end):to_stdout()\n"
             "s:values():top(9, function(v) return v end):to_stdout()\n"
             "s:count():to_stdout()",
             "[1,2,3,4]");
    epochs_commit(x);
    assert_non_null(strstr(epochs_rows(x, 0), "[1,4]\n"));
    assert_non_null(strstr(epochs_rows(x, 0), "[0,6]\n"));
    assert_string_equal(epochs_rows(x, 1), "[0,2]\n");
    assert_string_equal(epochs_rows(x, 2), "4\n3\n2\n1\n");
    assert_string_equal(epochs_rows(x, 3), "4\n");
    assert_non_null(strstr(epochs_rows(x, 4), "\"key\":1,\"values\":[1,3]"));
}

/* The deadline comes when only the first files were handed out. */
static void a_last_epoch_that_is_cut_short_leaves_windows_open(void **state)
{
    struct epochs *x = *state;
    for (int i = 0; i < 9; i++) {
        OWNED char *name = text_format("in/%d.json", i);
        run_write(x->run, name, i == 0 ? "{\"ts\":0}\n" : "{\"ts\":5}\n");
    }
    epochs_plan(x, "deadline = '100ms', workers = 1",
                "job:file_stream('FOLDER/in', { format = 'json' }):event_time('ts')"
                ":filter(function(e) while e.ts == 0 do end return true end)"
                ":key_by('ts'):tumbling('1m'):count():values():to_stdout()");
    epochs_open(x);
    epochs_commit(x);
    assert_string_equal(epochs_rows(x, 0), "");
    epochs_commit(x);
    assert_string_equal(epochs_rows(x, 0), "8\n");
}

#ifdef TIDEMILL_FAILPOINTS
/* At each place where an epoch can find the disk full, one after the other; at the last one the
 * batch is in the store already. */
static void a_full_disk_is_waited_for(void **state)
{
    struct epochs *x = *state;
    assert_int_equal(failpoint_configure("file_output_before_sync:enospc@1,"
                                         "outbox_before_sync:enospc@1,"
                                         "commit_before_write:enospc@1,"
                                         "commit_after_write:enospc@1",
                                         NULL),
                     0);
    run_publish(x->run);
    open_job(x, "",
             "values:to_files('FOLDER/out')\n"
             "values:flat_map(function(v, emit) for i = 1, 2000 do"
             " emit(('x'):rep(50)) end end):to_stdout()\n"
             "values:map_to_pair(function(v) return v, 1 end)"
             ":update_state_by_key(function(vs, s) return (s or 0) + #vs end)"
             ":to_files('FOLDER/state')",
             "[1,2]");
    epochs_commit(x);
    assert_int_equal(x->elapsed_us, 4000000);
    assert_int_equal(x->driver.last.number, 1);
    assert_string_equal(run_parts(x->run, "out"), "1\n2\n");
    assert_int_equal(strlen(x->run->out), 2 * 2000 * 53);
    assert_int_equal(strlen(run_parts(x->run, "state")), 12);
    assert_int_equal(x->count, 1);
}
#endif

/* How long a disk was full says nothing of how long it takes to end an epoch. */
static void a_wait_for_space_does_not_slow_the_pace(void **state)
{
    struct epochs *x = *state;
    epochs_plan(x, "batch = '1500ms'", "values:count():to_stdout()");
    run_queue(x->run, "[1]");
    x->run->options.job.mode.is_bounded = false;
    x->run->options.job.mode.clock = MODE_CLOCK_MACHINE;
    epochs_open(x);
    store_memory_fail(x->data.store, 1, MILL_ENOSPC);
    epochs_commit(x);
    assert_int_equal(x->elapsed_us, 1500000); /* 500 ms to the first multiple, and the wait */
    epochs_commit(x);
    assert_int_equal(x->elapsed_us, 2000000);
}

static void a_stop_does_not_wait_for_space(void **state)
{
    struct epochs *x = *state;
    for (int once = 0; once <= 1; once++) {
        epochs_plan(x, "", "values:count():to_stdout()");
        run_queue(x->run, "[1]");
        x->run->options.job.mode.is_bounded = once == 1;
        epochs_forget(x);
        epochs_open(x);
        store_memory_fail(x->data.store, 1, MILL_ENOSPC);
        assert_int_equal(driver_begin(&x->driver, &x->error), 1);
        while (x->driver.status != DRIVER_WAITS_FOR_SPACE) {
            driver_on(&x->driver);
            pool_work(&x->driver.pool);
        }
        driver_stop(&x->driver);
        assert_int_equal(x->state, EPOCHS_DROPPED);
        epochs_open(x);
        epochs_commit(x);
        assert_string_equal(epochs_rows(x, 0), "1\n");
        x->state = EPOCHS_RUN;
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, epochs_begin_test, epochs_end_test)

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
#ifdef TIDEMILL_FAILPOINTS
        TEST(a_full_disk_is_waited_for),
#endif
        TEST(several_elements_of_an_epoch_are_left_out),
        TEST(more_than_max_strikes_end_the_job),
        TEST(nothing_of_the_first_run_is_left),
        TEST(a_last_epoch_that_is_cut_short_leaves_windows_open),
        TEST(a_wait_for_space_does_not_slow_the_pace),
        TEST(a_stop_does_not_wait_for_space),
    };
    return cmocka_run_group_tests(tests, job_group_begin, job_group_end);
}
