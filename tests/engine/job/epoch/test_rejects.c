/* Goal: what was left out is counted once its epoch is committed, and stays in the store until it
 * is printed; dead letters stay below their limit within an epoch. Method: whole epochs without
 * threads or time (epoch_world.h). */
#include <string.h>

#include "base/log.h"
#include "epoch_world.h"
#include "job/epoch/rejects.h"

static const char adds[] = "values:map(function(v) return v + 1 end):to_stdout()";

static char said[4096];

static void note(void *context, enum log_level level, const char *line)
{
    (void)context;
    (void)level;
    strncat(said, line, sizeof said - strlen(said) - 1);
}

static void a_count_is_kept_until_it_is_printed(void **state)
{
    struct epochs *x = *state;
    struct rejects *l = &x->driver.commit.rejects;
    epochs_plan(x, "", adds);
    run_queue(x->run, "[1,\"a\",\"b\"]");
    run_queue(x->run, "[\"c\"]");
    epochs_open(x);
    epochs_commit(x);
    epochs_commit(x);
    assert_true(l->run.count == 1 && l->run.items[0].count == 3 && l->kept == 3);
    log_to(note, NULL, LOG_WARN);
    said[0] = '\0';
    epochs_open(x); /* as after a kill */
    assert_non_null(strstr(said, "3 records of the previous run failed or were late"));
    rejects_forget(l);
    said[0] = '\0';
    epochs_open(x);
    assert_string_equal(said, "");
    log_to(NULL, NULL, LOG_INFO);
}

static void too_many_dead_letters_end_the_job_within_the_epoch(void **state)
{
    struct epochs *x = *state;
    char *json = memory_alloc(40002);
    for (int i = 0; i < 10000; i++) {
        memcpy(json + 4 * i, ",\"x\"", 4);
    }
    json[0] = '[';
    memcpy(json + 40000, "]", 2);
    run_publish(x->run);
    epochs_plan(x, "dead_letters_max = '1MiB', workers = 2", adds);
    run_queue(x->run, json);
    memory_free(json);
    epochs_open(x);
    assert_int_equal(epochs_step(x), EPOCHS_DROPPED);
    const char *message = x->driver.fault.message;
    assert_non_null(strstr(message, "would exceed dead_letters_max = 1048576"));
    assert_non_null(strstr(message, "nothing of batch 1 was committed"));
    assert_non_null(strstr(message, ". Most often map at job.lua:1 failed"));
    assert_int_equal(x->driver.last.number, 0);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, epochs_begin_test, epochs_end_test)

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        TEST(a_count_is_kept_until_it_is_printed),
        TEST(too_many_dead_letters_end_the_job_within_the_epoch),
    };
    return cmocka_run_group_tests(tests, job_group_begin, job_group_end);
}
