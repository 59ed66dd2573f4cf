/* Goal: a fork lowers all its threads, but not before it has used its share of the processor.
 * Method: a child process with a second thread, for the lowest priority cannot be given back. */
#include <sched.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/thread.h"
#include "change/fork/priority.h"
#include "testing.h"

static _Atomic pid_t other;

static void *sleep_for_ever(void *context)
{
    other = (pid_t)syscall(SYS_gettid);
    pause();
    return context;
}

static int child(void)
{
    pthread_t thread;
    setenv("TIDEMILL_FORK_SHARE_MS", "250", 1);
    if (priority_lower_when_due()) {
        return 1;
    }
    thread_start(&thread, sleep_for_ever, NULL);
    while (other == 0 || !priority_lower_when_due()) {
    }
    return sched_getscheduler(0) == SCHED_IDLE && sched_getscheduler(other) == SCHED_IDLE ? 0 : 2;
}

static void *spin(void *context)
{
    while (context == NULL) {
        other = (pid_t)syscall(SYS_gettid);
    }
    return context;
}

/* The main thread keeps the only processor busy. */
static int busy_prompt(void)
{
    pthread_t thread;
    cpu_set_t one;
    CPU_ZERO(&one);
    CPU_SET((size_t)sched_getcpu(), &one);
    int policy = sched_getscheduler(0);
    int own = getpriority(PRIO_PROCESS, 0);
    if (own > 9 || sched_setaffinity(0, sizeof one, &one) != 0) {
        return 0; /* no room below this process */
    }
    setenv("TIDEMILL_FORK_SHARE_MS", "0", 1);
    thread_start(&thread, spin, NULL);
    priority_watch_threads(true);
    int64_t end_us = clock_elapsed_us() + 700000;
    while (sched_getscheduler(other) == policy &&
           (clock_elapsed_us() < end_us || getpriority(PRIO_PROCESS, (id_t)other) == own)) {
    }
    return sched_getscheduler(other) != policy;
}

static void run_in_child(int (*work)(void))
{
    int status = 0;
    pid_t pid = fork();
    if (pid == 0) {
        _exit(work());
    }
    assert_int_equal(waitpid(pid, &status, 0), pid);
    assert_int_equal(status, 0);
}

static void all_threads_give_way_after_a_while(void **state)
{
    (void)state;
    run_in_child(child);
}

static void a_prompt_keeps_a_share_of_a_busy_processor(void **state)
{
    (void)state;
    run_in_child(busy_prompt);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(all_threads_give_way_after_a_while),
        cmocka_unit_test(a_prompt_keeps_a_share_of_a_busy_processor)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
