/* Goal: a person reads what a new script changes: states that stay, begin and go, outputs, options.
 * Method: a data directory of one script, compared with another one. */
#include <string.h>

#include "job/start/changes.h"
#include "job/start/compare.h"
#include "job/start/data_open.h"
#include "job/start/state_changes.h"
#include "run_world.h"

#define PAIRS  "values:map_to_pair(function(v) return v, 1 end)"
#define STATED ":update_state_by_key(function(vs, s) return #vs end)"
#define OTHER  ":update_state_by_key(function(vs, s) return -#vs end)"
#define TABLED                                                                                     \
    ":update_state_by_key(function(vs, s) return {#vs} end, {version = 2, migrate = print})"

static void changes_are_lines(void **state)
{
    struct run *x = *state;
    struct data_folder data;
    struct job job;
    struct buffer lines;
    run_plan(x, "",
             PAIRS STATED ":named('total'):to_files('FOLDER/out')\n" PAIRS STATED
                          ":named('table'):to_stdout()\n" PAIRS STATED ":named('old'):to_stdout()");
    run_queue(x, "[1]");
    assert_int_equal(run_once(x), 0);
    struct graph before = x->job->graph;
    run_plan(x, "batch = '2s'",
             PAIRS STATED ":named('total'):to_stdout()\n" PAIRS TABLED
                          ":named('table'):to_stdout()\n" PAIRS OTHER ":named('new'):to_stdout()");
    run_queue(x, "[1]");
    struct override drop = {OVERRIDE_DROP_STATE, "old", false};
    struct overrides overrides = {&drop, 1};
    struct job_options options = run_job_options(x);
    options.overrides = &overrides;
    assert_int_equal(data_folder_open(&data, x->data, NULL, false, &x->error), 0);
    job_init(&job, &data, &options);
    if (compare_with_store(&job, &x->error) != 0) {
        fail_msg("%s", x->error.message);
    }
    buffer_init(&lines, 10000);
    changes_describe(&job, &before, &lines);
    assert_int_equal(buffer_append_byte(&lines, 0), 0);
    assert_non_null(strstr(lines.data, "= total: keeps its state\n"));
    assert_non_null(strstr(lines.data, "= table: its state changes from version 1 to 2\n"));
    assert_non_null(strstr(lines.data, "+ new: begins without state"));
    assert_non_null(strstr(lines.data, "- old: its state is dropped\n"));
    assert_non_null(strstr(lines.data, "/out: gets no more rows\n"));
    assert_non_null(strstr(lines.data, "  batch (ms): 2000, before "));
    buffer_deinit(&lines);
    state_changes_clear(&job);
    identity_set_deinit(&job.identities);
    identity_set_deinit(&job.changes.before);
    data_folder_close(&data);
}

#define ROWS "values:map_to_pair(function(v) return v, 1 end):latest()"

static bool has_entries(struct run *x, uint16_t number)
{
    struct data_folder data;
    char from[2];
    char to[2];
    bytes_put_u16(from, number);
    bytes_put_u16(to, (uint16_t)(number + 1));
    assert_int_equal(data_folder_open(&data, x->data, NULL, false, &x->error), 0);
    int rc = store_has_any(data.store, STORE_STATE, (struct slice){from, 2}, (struct slice){to, 2},
                           &x->error);
    data_folder_close(&data);
    return rc == 1;
}

static void run_script(struct run *x, const char *script)
{
    run_plan(x, "", script);
    run_queue(x, "[1, 2]");
    if (run_once(x) != 0) {
        fail_msg("%s", x->error.message);
    }
}

static void a_derived_state_is_deleted(void **state)
{
    struct run *x = *state;
    const uint16_t derived = 3; /* after the source and latest() */
    run_script(x, ROWS ":to_stdout()");
    assert_true(has_entries(x, derived));
    run_script(x, ROWS ":updates():to_stdout()");
    assert_false(has_entries(x, derived));
    assert_true(has_entries(x, derived - 1));
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(changes_are_lines, run_begin_test, run_end_test),
        cmocka_unit_test_setup_teardown(a_derived_state_is_deleted, run_begin_test, run_end_test),
    };
    return cmocka_run_group_tests(tests, job_group_begin, job_group_end);
}
