/* Goal: a start opens the outputs only where the store may go on, lets out what waits, and clears
 * up what a crash left. Method: jobs in real directories, started again with another script or
 * store. */
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/text.h"
#include "pipeline/output/files/target.h"
#include "run_world.h"

static const char counting[] = "values:map_to_pair(function(v) return v, 1 end)"
                               ":update_state_by_key(function(vs, s) return (s or 0) + #vs end)"
                               ":to_files('FOLDER/out')";

static void plan(struct run *x, const char *script)
{
    run_plan(x, "", script);
    run_queue(x, "[1,2]");
    run_queue(x, "[2]");
}

static void run(struct run *x, const char *script)
{
    plan(x, script);
    if (run_once(x) != 0) {
        fail_msg("%s", x->error.message);
    }
}

static void refused(struct run *x, const char *script, const char *what)
{
    plan(x, script);
    assert_int_equal(run_once(x), MILL_EREFUSED);
    if (strstr(x->error.message, what) == NULL) {
        assert_string_equal(x->error.message, what);
    }
}

/* Let EPOCHS say that an epoch was published that the store does not have. */
static void raise_published(struct run *x, uint64_t store_id, uint64_t epoch)
{
    struct disk disk = disk_real;
    struct published_epoch published;
    assert_int_equal(published_epoch_open(&published, &disk, x->data,
                                          (struct published_epoch_store){.id = store_id}, NULL),
                     0);
    assert_int_equal(published_epoch_raise(&published, epoch, NULL), 0);
    published_epoch_close(&published);
}

static char *hidden_path(uint64_t store_id, const char *name)
{
    struct target t = target_of(NULL, "out", store_id);
    char *path = target_hidden_path(&t, name);
    target_deinit(&t);
    return path;
}

static void a_store_that_was_rewound_is_refused_and_cuts_nothing(void **state)
{
    struct run *x = *state;
    const char *rolls = "values:to_files('FOLDER/out', {roll = '1MiB'})";
    x->data = memory_text(run_path(x, "data"));
    run_publish(x);
    plan(x, rolls);
    assert_int_equal(run_open(x), 0);
    assert_int_equal(run_step(x), 0);
    uint64_t store_id = x->runner.data.store_id;
    run_close(x);
    char *open_file = hidden_path(store_id, "open-2-0000000001");
    assert_string_equal(run_read(x, open_file), "1\n2\n");
    run_write(x, open_file, "1\n2\nrows of the epochs that this copy of the store does not know");
    raise_published(x, store_id, 9);
    refused(x, rolls, "it was rewound");
    assert_non_null(strstr(run_read(x, open_file), "does not know"));
    memory_free(open_file);
}

static void what_a_crash_left_is_cleared_up(void **state)
{
    struct run *x = *state;
    run(x, counting);
    plan(x, counting);
    assert_int_equal(run_open(x), 0);
    char *hidden = hidden_path(x->runner.data.store_id, "epoch-2-0000000009");
    run_close(x);
    run_write(x, hidden, "rows of an epoch that was never committed");
    run_write(x, "data/outbox/0000000009-1", "rows");
    run_write(x, "data/spill/x", "rows");
    run(x, counting);
    assert_string_equal(run_read(x, hidden), "(none)");
    assert_string_equal(run_list(x, "data/outbox"), "");
    assert_string_equal(run_list(x, "data/spill"), "");
    memory_free(hidden);
}

static void a_linked_spill_folder_keeps_the_files_of_others(void **state)
{
    struct run *x = *state;
    assert_int_equal(mkdir(run_path(x, "data"), S_IRWXU), 0);
    assert_int_equal(mkdir(run_path(x, "scratch"), S_IRWXU), 0);
    assert_int_equal(symlink("../scratch", run_path(x, "data/spill")), 0);
    run(x, counting);
    run_write(x, "scratch/notes-2026", "text");
    run_write(x, "scratch/upload-0123456789abcdef", "rows");
    run(x, counting);
    assert_string_equal(run_list(x, "data/spill"), "notes-2026");
}

static void rows_for_a_function_that_is_gone_are_refused(void **state)
{
    struct run *x = *state;
    const char *batch = "values:for_each_batch(function() error('down') end):named('db')\n"
                        "values:count():to_stdout()";
    plan(x, batch);
    assert_int_equal(run_once(x), MILL_EFAILED);
    refused(x, "values:count():to_stdout()",
            "is gone from the script, but 2 of its rows of batch 1");
    refused(x, "values:count():to_stdout()", "--drop-output");
    run(x, "values:for_each_batch(function() end):named('db')\nvalues:count():to_stdout()");
}

static void rows_of_outputs_that_are_gone_still_go_out(void **state)
{
    struct run *x = *state;
    plan(x, "values:to_stdout()\nvalues:to_files('FOLDER/out')");
    x->out_code = MILL_EPIPE;
    assert_int_equal(run_once(x), MILL_EPIPE);
    x->out_code = 0;
    run(x, "values:count():to_files('FOLDER/other')");
    assert_non_null(strstr(x->out, "1\n2\n"));
    assert_non_null(strstr(run_parts(x, "out"), "1\n2\n"));
}

static void an_open_file_of_an_output_that_moved_is_closed(void **state)
{
    struct run *x = *state;
    plan(x, "values:to_files('FOLDER/out', {roll = '1MiB'}):named('rows')");
    x->data = memory_text(run_path(x, "data"));
    run_publish(x);
    assert_int_equal(run_open(x), 0);
    assert_int_equal(run_step(x), 0);
    assert_string_equal(run_parts(x, "out"), "");
    run(x, "values:to_files('FOLDER/new', {roll = '1MiB'}):named('rows')");
    assert_string_equal(run_parts(x, "out"), "1\n2\n");
    assert_string_equal(run_parts(x, "new"), "2\n");
}

/* Goal: two outputs of a job in one folder are seen whatever paths lead to it, and those that may
 * share one do. Method: jobs that run in real folders with links between them. */

static int start(struct run *x, const char *script)
{
    run_plan(x, "", script);
    run_queue(x, "[1,2]");
    return run_once(x);
}

static void refused_start(struct run *x, const char *script, const char *what)
{
    assert_int_equal(start(x, script), MILL_EREFUSED);
    if (strstr(x->error.message, what) == NULL) {
        assert_string_equal(x->error.message, what);
    }
}

static void link_folder(const struct run *x)
{
    assert_int_equal(mkdir(run_path(x, "x"), 0777), 0);
    assert_int_equal(symlink(run_path(x, "x"), run_path(x, "link")), 0);
}

static void two_paths_to_one_folder_are_seen(void **state)
{
    struct run *x = *state;
    link_folder(x);
    refused_start(x, "values:to_files('FOLDER/out')\nvalues:to_files('FOLDER/x/../out')",
                  "to_files at job.lua:1 and to_files at job.lua:2 write into one folder: ");
    refused_start(x, "values:to_files('FOLDER/x')\nvalues:to_files('FOLDER/link')",
                  "link are the same; give each its own");
    assert_string_equal(run_parts(x, "x"), "");
    assert_int_equal(start(x, "values:to_files('FOLDER/x')\nvalues:to_files('FOLDER/out')"), 0);
    assert_string_equal(run_parts(x, "x"), "1\n2\n");
    assert_string_equal(run_parts(x, "out"), "1\n2\n");
}

static void the_job_s_own_folders_are_not_free(void **state)
{
    struct run *x = *state;
    refused_start(x, "values:to_files('FOLDER/data/dead_letters')",
                  "dead letters and to_files at job.lua:1 write into one folder");
    refused_start(x, "values:to_files('FOLDER/data/outbox')", "rows that wait and to_files");
    refused_start(x, "values:to_files('FOLDER/data/spill')",
                  "and to_files at job.lua:1 write into one");
    refused_start(x, "values:to_files('FOLDER/data')",
                  "the data directory and to_files at job.lua:1");
}

static void folders_of_batches_are_seen_too(void **state)
{
    struct run *x = *state;
    link_folder(x);
    refused_start(
        x,
        "values:save_as_text_files('FOLDER/x/batch', 'txt')\n"
        "values:save_as_text_files('FOLDER/link/batch', 'txt')",
        "save_as_text_files at job.lua:1 and save_as_text_files at job.lua:2 write into one");
    assert_int_equal(start(x, "values:save_as_text_files('FOLDER/x/batch')\n"
                              "values:save_as_text_files('FOLDER/link/batch', 'txt')\n"
                              "values:save_as_text_files('FOLDER/link/batch2', 'txt')"),
                     0);
}

/* Its parts have folders of their own; what it hides beside another's open file stays apart. */
static void folders_of_batches_may_be_beside_parts(void **state)
{
    struct run *x = *state;
    link_folder(x);
    const char *script = "values:to_files('FOLDER/x', {roll = '1MiB'})\n"
                         "values:save_as_text_files('FOLDER/link/batch')\n"
                         "values:save_as_text_files('FOLDER/x/other')";
    x->data = memory_text(run_path(x, "data"));
    run_publish(x);
    run_plan(x, "", script);
    run_queue(x, "[1,2]");
    run_queue(x, "[3]");
    assert_int_equal(run_open(x), 0);
    assert_int_equal(run_step(x), 0);
    run_close(x);
    run_plan(x, "", script);
    run_queue(x, "[1,2]");
    run_queue(x, "[3]");
    assert_int_equal(run_once(x), 0);
    assert_string_equal(run_parts(x, "x"), "1\n2\n3\n");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, run_begin_test, run_end_test)

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        TEST(a_store_that_was_rewound_is_refused_and_cuts_nothing),
        TEST(what_a_crash_left_is_cleared_up),
        TEST(a_linked_spill_folder_keeps_the_files_of_others),
        TEST(rows_for_a_function_that_is_gone_are_refused),
        TEST(rows_of_outputs_that_are_gone_still_go_out),
        TEST(an_open_file_of_an_output_that_moved_is_closed),
        TEST(two_paths_to_one_folder_are_seen),
        TEST(the_job_s_own_folders_are_not_free),
        TEST(folders_of_batches_are_seen_too),
        TEST(folders_of_batches_may_be_beside_parts),
    };
    return cmocka_run_group_tests(tests, job_group_begin, job_group_end);
}
