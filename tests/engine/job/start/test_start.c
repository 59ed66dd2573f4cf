/* Goal: a job opens on a data folder that is handed in, and leaves it usable whether it opened or
 * not. Method: jobs that are opened one after the other on one folder in memory. */
#include <string.h>

#include "job/start/start.h"
#include "job_world.h"

struct opened {
    struct job_world *world;
    struct data_folder data;
    struct job job;
    struct error error;
};

static int open_job(struct opened *x, const char *script)
{
    assert_int_equal(job_plan(x->world, "", script), 0);
    struct job_queue queues[LIMIT_SOURCES_MAX] = {{0}};
    struct job_options options = {.modules = embedded_modules,
                                  .source = &x->world->source,
                                  .graph = &x->world->graph,
                                  .queues = queues,
                                  .mode = modes[MODE_ONCE]};
    return job_open(&x->job, &x->data, &options, &x->error);
}

static void jobs_follow_each_other_on_one_folder(void **state)
{
    struct opened x = {.world = *state};
    assert_int_equal(data_folder_open_memory(&x.data, &x.error), 0);
    assert_int_equal(open_job(&x, "values:count():to_stdout()"), 0);
    assert_true(x.job.output_count == 2 && x.job.publisher_open);
    job_close(&x.job);
    assert_int_equal(open_job(&x, "job:text_file_stream('in'):to_files('/proc/none')"),
                     MILL_ENOENT);
    job_close(&x.job);
    assert_int_equal(open_job(&x, "values:to_stdout()"), 0);
    assert_int_equal(x.job.identities.items[0].number, 1);
    job_close(&x.job);
    data_folder_close(&x.data);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, job_begin_test, job_end_test)

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {TEST(jobs_follow_each_other_on_one_folder)};
    return cmocka_run_group_tests(tests, job_group_begin, job_group_end);
}
