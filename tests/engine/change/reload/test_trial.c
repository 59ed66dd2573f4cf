/* Goal: a script is refused before it runs when most of the latest records fail, or when it fails
 * on the state that there is; a good one changes nothing. Method: the data directory of a job with
 * state, and other scripts tried on it. */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/text.h"
#include "change/reload/trial.h"
#include "job/start/data_open.h"
#include "run_world.h"

#define SOURCE "job:text_file_stream('FOLDER/in'):map_to_pair(function(l) return l, 1 end)"

static const char first[] = SOURCE ":update_state_by_key(function(vs, s) return (s or 0) + #vs end)"
                                   ":to_files('FOLDER/out')";

static struct trials trials;

static int try(struct run *x, const char *script, const char *text)
{
    struct data_folder data;
    struct slice batch = {text, strlen(text)};
    struct job_queue records = {&batch, 1};
    run_plan(x, "workers = 1, deadline = '300ms'", script);
    struct job_options options = run_job_options(x);
    options.mode = modes[MODE_LIVE];
    assert_int_equal(data_folder_open(&data, x->data, NULL, false, &x->error), 0);
    uint64_t last = data.last.number;
    x->error = (struct error){0};
    int rc = trial_run(&trials, &options, &records, &data, &(struct trial_inspector){0}, &x->error);
    assert_int_equal(data.last.number, last);
    data_folder_close(&data);
    return rc;
}

static void refused(struct run *x, const char *script, const char *why)
{
    assert_int_equal(try(x, script, "a\nb\n"), MILL_EFAILED);
    if (strstr(x->error.message, why) == NULL) {
        assert_string_equal(x->error.message, why);
    }
}

static void it_runs_on_the_state_of_the_job(void **state)
{
    struct run *x = *state;
    run_write(x, "in/1", "a\na\n");
    run_plan(x, "workers = 1", first);
    assert_int_equal(run_once(x), 0);
    assert_int_equal(try(x, first, "a\n"), 0);
    assert_int_equal(try(x, first, ""), 0);
    setenv("TIDEMILL_TEST_DELTA_BYTES", "1", 1); /* a large change is written in parts */
    assert_int_equal(try(x, first, "a\n"), 0);
    unsetenv("TIDEMILL_TEST_DELTA_BYTES");
    refused(x, SOURCE ":update_state_by_key(function(vs, s) return s.count + 1 end):to_stdout()",
            "tried on the latest records, update_state_by_key at job.lua:1 fails for 2 of 2");
    refused(x,
            SOURCE ":filter(function(k) return k:nonsense() end):update_state_by_key(function(vs)"
                   " return 1 end):to_stdout()",
            "the first: ");
    refused(x,
            SOURCE ":filter(function(k) while true do end end):update_state_by_key(function(vs)"
                   " return 1 end):to_stdout()",
            "past its deadline");
    run_plan(x, "workers = 1", first);
    run_write(x, "in/2", "a\n");
    assert_int_equal(run_once(x), 0);
    assert_non_null(strstr(run_parts(x, "out"), "[\"a\",3]"));
}

static void *stop_soon(void *context)
{
    (void)context;
    usleep(100000);
    trials_stop(&trials);
    return NULL;
}

/* Each record takes some ms, which is allowed. */
static void it_ends_with_the_job(void **state)
{
    struct run *x = *state;
    char text[10001] = "";
    pthread_t thread;
    run_write(x, "in/1", "a\n");
    run_plan(x, "workers = 1", first);
    assert_int_equal(run_once(x), 0);
    for (size_t i = 0; i < sizeof text - 1; i += 2) {
        memcpy(&text[i], "a\n", 3);
    }
    assert_int_equal(pthread_create(&thread, NULL, stop_soon, NULL), 0);
    int rc = try(x,
                 "job:text_file_stream('FOLDER/in'):map_to_pair(function(l) for i = 1, 1e7 do "
                 "if i % 2 > 1 then error() end end return l, 1 end)"
                 ":update_state_by_key(function(vs, s) return #vs end):to_files('FOLDER/out')",
                 text);
    assert_int_equal(rc, MILL_ESTOPPED);
    pthread_join(thread, NULL);
}

TEST_SUITE()
{
    trials_init(&trials);
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(it_runs_on_the_state_of_the_job, run_begin_test,
                                        run_end_test),
        cmocka_unit_test_setup_teardown(it_ends_with_the_job, run_begin_test, run_end_test),
    };
    return cmocka_run_group_tests(tests, job_group_begin, job_group_end);
}
