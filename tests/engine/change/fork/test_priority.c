/* Goal: work beside a job lowers all its threads, but keeps a share of a busy processor.
 * Method: a child process with a second thread, because a priority cannot be raised again. */
#include <sched.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/thread.h"
#include "change/fork/priority.h"
#include "testing.h"

static _Atomic pid_t other;

static void *sleep_for_ever(void *context)
{
    other = thread_id();
    pause();
    return context;
}

static int give_way_twice(void)
{
    pthread_t thread;
    int policy = sched_getscheduler(0);
    int own = getpriority(PRIO_PROCESS, 0);
    int wanted = own > 5 ? own : 5;
    thread_start(&thread, sleep_for_ever, NULL);
    while (other == 0) {
        sched_yield();
    }
    priority_give_way();
    priority_give_way(); /* as a fork of the prompt does */
    return getpriority(PRIO_PROCESS, 0) != wanted ||
           getpriority(PRIO_PROCESS, (id_t)other) != wanted || sched_getscheduler(0) != policy ||
           sched_getscheduler(other) != policy;
}

static int begin_lower(void)
{
    return setpriority(PRIO_PROCESS, 0, 19) != 0 || give_way_twice();
}

static int count_cores(void)
{
    cpu_set_t cores;
    return sched_getaffinity(0, sizeof cores, &cores) == 0 ? CPU_COUNT(&cores) : -1;
}

static int leave_cores(void)
{
    int all = count_cores();
    priority_leave_cores(true);
    priority_leave_cores(true);
    int half = count_cores();
    priority_leave_cores(false);
    return half != (all + 1) / 2 || count_cores() != all;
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

static void all_threads_give_way_once_and_keep_their_class(void **state)
{
    (void)state;
    run_in_child(give_way_twice);
}

static void a_lower_priority_stays(void **state)
{
    (void)state;
    run_in_child(begin_lower);
}

static void half_of_the_cores_are_left_and_taken_back(void **state)
{
    (void)state;
    run_in_child(leave_cores);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(all_threads_give_way_once_and_keep_their_class),
        cmocka_unit_test(a_lower_priority_stays),
        cmocka_unit_test(half_of_the_cores_are_left_and_taken_back)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
