/* Goal: the commands that run the past again learn that a job is stopped, and are refused for an
 * instance of a cluster. Method: data directories. tests/e2e/test_forks.py asks jobs that run. */
#include "job/start/data_open.h"
#include "pipeline/state/meta.h"
#include "run_world.h"
#include "runtime/control/past_request.h"

static void an_instance_of_a_cluster_is_refused_with_the_reason(void **state)
{
    struct run *x = *state;
    const char *path = run_path(x, "instance");
    struct data_folder d;
    bool is_running = true;
    assert_int_equal(data_folder_open(&d, path, "job.lua", FRESH_OFF, NULL), 0);
    data_folder_close(&d);
    assert_int_equal(past_request(path, &is_running, &x->error), 0);
    assert_false(is_running);

    assert_int_equal(data_folder_open(&d, path, "job.lua", FRESH_OFF, NULL), 0);
    OWNED_BATCH *batch = store_batch_create();
    meta_put(batch, meta_key(META_CLUSTER), (struct slice){"clicks", 6});
    assert_int_equal(store_write(d.store, batch, false, NULL), 0);
    data_folder_close(&d);
    assert_int_equal(past_request(path, &is_running, &x->error), MILL_EREFUSED);
    assert_non_null(strstr(x->error.message, "a cluster keeps no past: an instance has only"));
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(an_instance_of_a_cluster_is_refused_with_the_reason,
                                        run_begin_test, run_end_test),
    };
    return cmocka_run_group_tests(tests, job_group_begin, job_group_end);
}
