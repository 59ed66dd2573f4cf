/* Goal: what a program prints is read to its end, however it ends, and a program that has ended is
 * started again. Method: whole runners with small shell programs. More is in tests/e2e. */
#include <stdio.h>
#include <string.h>

#include "base/log.h"
#include "base/memory.h"
#include "base/text.h"
#include "run_world.h"

static char said[4096];

static void remember(void *context, enum log_level level, const char *line)
{
    (void)context;
    (void)level;
    size_t size = strlen(said);
    snprintf(said + size, sizeof said - size, "%s\n", line);
}

/* @param command  shell text, without single quotes */
static int run_program(struct run *x, const char *options, const char *command)
{
    char *script = text_format("job:program{'sh', '-c', '%s'}"
                               ":to_files('FOLDER/out', {format = 'text'})",
                               command);
    char *all = text_format("allow = {'os'}%s", options);
    said[0] = '\0';
    log_to(remember, NULL, LOG_INFO);
    run_plan(x, all, script);
    x->options.job.mode.clock = MODE_CLOCK_MACHINE;
    int rc = run_once(x);
    log_to(NULL, NULL, LOG_INFO);
    memory_free(all);
    memory_free(script);
    return rc;
}

static void output_is_read_to_its_end(void **state)
{
    struct run *x = *state;
    assert_int_equal(run_program(x, "", "echo one; sleep 0.1; printf two; echo why >&2"), 0);
    assert_string_equal(run_parts(x, "out"), "one\ntwo\n");
    assert_non_null(strstr(said, "why\n"));
}

static void nothing_is_no_epoch(void **state)
{
    struct run *x = *state;
    assert_int_equal(run_program(x, "", "exit 0"), 0);
    assert_int_equal(x->epochs, 0);
}

static void one_that_fails_fails_the_job_after_its_lines(void **state)
{
    struct run *x = *state;
    assert_int_equal(run_program(x, "", "echo one; printf half; exit 3"), MILL_EFAILED);
    assert_non_null(strstr(x->error.message, "has failed with exit code 3"));
    assert_string_equal(run_parts(x, "out"), "one\n");
    assert_non_null(strstr(run_parts(x, "data/dead_letters"), "\"record\":\"half\""));
    assert_int_equal(run_program(x, "", "echo two; kill -9 $$"), MILL_EFAILED);
    assert_non_null(strstr(x->error.message, "was ended by signal 9"));
    assert_int_equal(run_program(x, "", "exit 4"), MILL_EFAILED);
}

static void stop_after_three(struct run *x)
{
    if (strlen(run_parts(x, "out")) >= 3 * strlen("x\n")) {
        runner_stop(&x->runner);
    }
}

static void it_is_started_again(void **state)
{
    struct run *x = *state;
    x->options.job.mode.is_bounded = false;
    x->on_epoch = stop_after_three;
    assert_int_equal(run_program(x, ", batch = '10ms'", "echo x; exit 1"), 0);
    const char *again = strstr(said, "has failed with exit code 1; restarting it\n");
    assert_non_null(again);
    assert_null(strstr(again + 1, "has failed")); /* it is said once */
}

static void what_it_prints_at_its_end_is_kept(void **state)
{
    struct run *x = *state;
    static const char command[] = "trap \"echo last; exit\" TERM; echo x; echo x; echo x; "
                                  "while :; do sleep 0.01; done";
    x->options.job.mode.is_bounded = false;
    x->on_epoch = stop_after_three;
    assert_int_equal(run_program(x, ", batch = '10ms'", command), 0);
    assert_int_equal(run_program(x, ", batch = '10ms'", command), 0); /* the same source */
    assert_non_null(strstr(run_parts(x, "out"), "last\n"));
}

static void one_that_cannot_start_is_refused(void **state)
{
    struct run *x = *state;
    run_plan(x, "allow = {'os'}", "job:program{'no-such-program'}:to_stdout()");
    assert_int_equal(run_once(x), MILL_EREFUSED);
    assert_non_null(strstr(x->error.message, "PATH has no such program"));
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, run_begin_test, run_end_test)

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        CASE(output_is_read_to_its_end),
        CASE(nothing_is_no_epoch),
        CASE(one_that_fails_fails_the_job_after_its_lines),
        CASE(it_is_started_again),
        CASE(what_it_prints_at_its_end_is_kept),
        CASE(one_that_cannot_start_is_refused),
    };
    return cmocka_run_group_tests(tests, job_group_begin, job_group_end);
}
