/* Goal: a process ends when its parent does, however that happened. Method: a parent between it and
 * the test that is killed, or has ended before. */
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "command/supervised.h"
#include "testing.h"

static bool is_deaf;

static void do_nothing(int number)
{
    (void)number;
}

/* The process holds one end of a pipe, and says on it when it is ready. */
static void run_process(int end, int64_t parent)
{
    if (is_deaf) {
        signal(SIGTERM, do_nothing);
    }
    supervised_begin(parent);
    (void)!write(end, "r", 1);
    for (;;) {
        pause();
    }
}

static void run_parent(int end)
{
    int64_t parent = getpid();
    if (fork() == 0) {
        run_process(end, parent);
    }
    close(end);
    for (;;) {
        pause();
    }
}

static void the_parent_s_end_is_its_own(void **state)
{
    (void)state;
    int ends[2];
    char byte = 0;
    assert_int_equal(pipe(ends), 0);
    pid_t parent = fork();
    if (parent == 0) {
        run_parent(ends[1]);
    }
    close(ends[1]);
    assert_int_equal(read(ends[0], &byte, 1), 1);
    assert_int_equal(kill(parent, SIGKILL), 0);
    assert_int_equal(waitpid(parent, NULL, 0), parent);
    assert_int_equal(read(ends[0], &byte, 1), 0); /* nobody holds the other end any more */
    close(ends[0]);
}

/* A job in a function that does not end. */
static void one_that_hears_no_signal_ends_later(void **state)
{
    is_deaf = true;
    the_parent_s_end_is_its_own(state);
    is_deaf = false;
}

static void begin_without_parent(void)
{
    supervised_begin(getpid()); /* not the parent's: that has ended already */
}

static void one_whose_parent_has_ended_does_not_begin(void **state)
{
    (void)state;
    char output[10];
    int status = run_apart(begin_without_parent, output, sizeof output);
    assert_true(WIFEXITED(status) && WEXITSTATUS(status) == 1);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_parent_s_end_is_its_own),
        cmocka_unit_test(one_that_hears_no_signal_ends_later),
        cmocka_unit_test(one_whose_parent_has_ended_does_not_begin),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
