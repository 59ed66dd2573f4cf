/* Goal: a job's data directory is copied whether the job runs or not. Method: a job that has ended,
 * and one whose control socket is asked by a thread. tests/e2e/test_backup.py starts the copies. */
#include <pthread.h>
#include <signal.h>
#include <string.h>
#include <unistd.h>

#include "control/backup.h"
#include "inspect/methods.h"
#include "run_world.h"

#define TRIES 10000 /* of a ms, until the job listens */

static void a_job_that_has_ended_is_copied(void **state)
{
    struct run *x = *state;
    uint64_t epoch = 0;
    run_plan(x, "", "values:count():to_stdout()");
    run_queue(x, "[1,2]");
    run_queue(x, "[3]");
    assert_int_equal(run_once(x), 0);
    assert_int_equal(backup_job(run_path(x, "data"), run_path(x, "copy"), &epoch, &x->error), 0);
    assert_int_equal(epoch, 2);
    assert_int_equal(backup_job(run_path(x, "copy"), run_path(x, "again"), &epoch, &x->error), 0);
    assert_int_equal(epoch, 2);
}

static void there_must_be_a_store(void **state)
{
    struct run *x = *state;
    uint64_t epoch = 0;
    const char *none = run_path(x, "none");
    assert_int_equal(backup_job(none, run_path(x, "copy"), &epoch, &x->error), MILL_EINVAL);
    assert_non_null(strstr(x->error.message, "there is no job data in"));
    assert_string_equal(run_list(x, "none"), "(none)");
    assert_string_equal(run_list(x, "copy"), "(none)");
}

struct client {
    struct run *x;
    const char *data;
    const char *copy;
    uint64_t epoch;
    int rc;
};

/* Until the job listens, it is "in use". */
static void *run_client(void *context)
{
    struct client *c = context;
    c->rc = MILL_EREFUSED;
    for (int i = 0; i < TRIES && c->rc != 0; i++) {
        usleep(1000);
        c->rc = backup_job(c->data, c->copy, &c->epoch, NULL);
    }
    kill(getpid(), SIGTERM);
    return NULL;
}

static void a_job_that_runs_is_copied(void **state)
{
    struct run *x = *state;
    struct client c = {x, run_path(x, "data"), run_path(x, "copy"), 0, 0};
    pthread_t thread;
    run_plan(x, "batch = '20ms'", "job:rate_stream({rows_per_second = 1000}):count():to_stdout()");
    x->options.job.once = false;
    x->options.job.virtual_clock = false;
    x->options.methods = inspect_methods;
    assert_int_equal(pthread_create(&thread, NULL, run_client, &c), 0);
    assert_int_equal(run_once(x), 0);
    pthread_join(thread, NULL);
    assert_int_equal(c.rc, 0);
    assert_string_equal(run_list(x, "copy"), "EPOCHS dead_letters outbox store waiting");
    assert_true(x->report.epoch >= c.epoch);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, run_begin_test, run_end_test)

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        TEST(a_job_that_has_ended_is_copied),
        TEST(there_must_be_a_store),
        TEST(a_job_that_runs_is_copied),
    };
    return cmocka_run_group_tests(tests, job_group_begin, job_group_end);
}
