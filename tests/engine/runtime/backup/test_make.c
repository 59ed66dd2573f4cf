/* Goal: a job's data directory is copied whether the job runs or not. Method: a job that has ended,
 * and one whose control socket is asked by a thread. tests/e2e/test_backup.py starts the copies. */
#include <pthread.h>
#include <signal.h>
#include <string.h>
#include <unistd.h>

#include "observe/inspect/methods.h"
#include "run_world.h"
#include "runtime/backup/make.h"

#define TRIES 10000 /* of a ms, until the job listens */

static int backup_job(const char *data, const char *folder, uint64_t *epoch, struct error *e)
{
    struct made made;
    struct progress progress = {.watch = NULL};
    struct make_options o = {
        .data = data, .folder = folder, .verifies = true, .progress = &progress};
    int rc = make_backup(&o, &made, e);
    *epoch = made.epoch;
    made_deinit(&made);
    return rc;
}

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

static void make_job(struct run *x)
{
    run_plan(x, "", "values:count():to_stdout()");
    run_queue(x, "[1,2]");
    assert_int_equal(run_once(x), 0);
}

static void a_copy_needs_an_empty_folder(void **state)
{
    struct run *x = *state;
    uint64_t epoch = 0;
    make_job(x);
    assert_int_equal(disk_make_folder(&disk_real, run_path(x, "full"), NULL), 0);
    run_write(x, "full/a", "text");
    const char *const wrong[] = {"full", "full/a", "data/backup"};
    for (int i = 0; i < 3; i++) {
        assert_int_equal(backup_job(run_path(x, "data"), run_path(x, wrong[i]), &epoch, &x->error),
                         MILL_EINVAL);
        assert_null(strstr(run_list(x, "data"), "backup"));
    }
    assert_string_equal(run_read(x, "full/a"), "text");
}

static int stop_when_reading(const struct progress *p, struct error *e)
{
    return p->done > 0 ? error_set(e, MILL_ESTOPPED, "interrupted") : 0;
}

static void what_fails_leaves_the_folder_as_it_was(void **state)
{
    struct run *x = *state;
    make_job(x);
    assert_int_equal(disk_make_folder(&disk_real, run_path(x, "empty"), NULL), 0);
    const char *const places[] = {"empty", "none"};
    for (int i = 0; i < 2; i++) {
        struct made made;
        struct progress progress = {.watch = stop_when_reading};
        struct make_options o = {
            .data = run_path(x, "data"), .folder = run_path(x, places[i]), .progress = &progress};
        assert_int_equal(make_backup(&o, &made, &x->error), MILL_ESTOPPED);
        assert_non_null(strstr(x->error.message, "what was copied is removed"));
        made_deinit(&made);
    }
    assert_string_equal(run_list(x, "empty"), "");
    assert_string_equal(run_list(x, "none"), "(none)");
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
    struct error e;
    c->rc = MILL_EREFUSED;
    for (int i = 0; i < TRIES && c->rc != 0; i++) {
        usleep(1000);
        c->rc = backup_job(c->data, c->copy, &c->epoch, &e);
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
    x->options.job.mode.is_bounded = false;
    x->options.job.mode.clock = MODE_CLOCK_MACHINE;
    x->options.methods = inspect_methods;
    assert_int_equal(pthread_create(&thread, NULL, run_client, &c), 0);
    assert_int_equal(run_once(x), 0);
    pthread_join(thread, NULL);
    assert_int_equal(c.rc, 0);
    assert_string_equal(run_list(x, "copy"), "CONTENTS EPOCHS dead_letters outbox store waiting");
    assert_true(x->report.epoch >= c.epoch);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, run_begin_test, run_end_test)

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        TEST(a_job_that_has_ended_is_copied), TEST(there_must_be_a_store),
        TEST(a_copy_needs_an_empty_folder),   TEST(what_fails_leaves_the_folder_as_it_was),
        TEST(a_job_that_runs_is_copied),
    };
    return cmocka_run_group_tests(tests, job_group_begin, job_group_end);
}
