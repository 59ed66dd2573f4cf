/* Goal: each script of a folder is started once, when it comes and when it is saved after its end,
 * and nothing else is. Method: instead of the engine a program that copies the script to another
 * folder; a thread that changes files, and waits for the copies. */
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/memory.h"
#include "base/text.h"
#include "command/folder.h"
#include "testing.h"

struct world {
    char *jobs;
    char *copies;
    struct error e;
};

/* In one step, or a program might be started with the empty file. */
static void put(const char *folder, const char *name, const char *text)
{
    char *path = text_path(folder, name);
    OWNED char *hidden = text_path(folder, ".new");
    int fd = open(hidden, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    assert_true(fd >= 0 && write(fd, text, strlen(text)) == (ssize_t)strlen(text));
    close(fd);
    assert_int_equal(rename(hidden, path), 0);
    memory_free(path);
}

/* Wait until the copy of a script has so many bytes. */
static void wait_for_copy(const struct world *w, const char *name, off_t size)
{
    char *path = text_path(w->copies, name);
    struct stat s = {.st_size = -1};
    while (stat(path, &s) != 0 || s.st_size != size) {
        usleep(1000);
    }
    memory_free(path);
}

static void wait_until_no_program_is_left(void)
{
    siginfo_t info;
    while (waitid(P_ALL, 0, &info, WEXITED | WNOHANG | WNOWAIT) == 0) {
        usleep(1000);
    }
}

/* A script is watched only after its end. The loop has handled the end of a.lua when it starts
 * b.lua. */
static void *change_files(void *context)
{
    const struct world *w = context;
    wait_for_copy(w, "a.lua", 1);
    wait_until_no_program_is_left();
    put(w->jobs, "b.lua", "22");
    wait_for_copy(w, "b.lua", 2);
    put(w->jobs, "a.lua", "333");
    wait_for_copy(w, "a.lua", 3);
    kill(getpid(), SIGTERM);
    return NULL;
}

/* ThreadSanitizer delays a signal, and loses it if the thread that got it ends first. */
static pthread_t start_without_signals(void *(*body)(void *), void *context)
{
    sigset_t all;
    sigset_t before;
    pthread_t thread;
    sigfillset(&all);
    assert_int_equal(pthread_sigmask(SIG_BLOCK, &all, &before), 0);
    assert_int_equal(pthread_create(&thread, NULL, body, context), 0);
    assert_int_equal(pthread_sigmask(SIG_SETMASK, &before, NULL), 0);
    return thread;
}

static int run(struct world *w)
{
    char program[] = "cp";
    char *option = text_format("--target-directory=%s", w->copies);
    char *arguments[] = {program, option, NULL};
    int rc = folder_run(w->jobs, arguments, NULL, &w->e);
    memory_free(option);
    return rc;
}

static int begin(void **state)
{
    struct world *w = memory_zero(1, sizeof *w);
    *w = (struct world){.jobs = folder_create(), .copies = folder_create()};
    *state = w;
    return 0;
}

static int end(void **state)
{
    struct world *w = *state;
    folder_remove(w->jobs);
    folder_remove(w->copies);
    memory_free(w);
    return 0;
}

static void scripts_are_started_when_they_come_or_are_saved(void **state)
{
    struct world *w = *state;
    put(w->jobs, "a.lua", "1");
    put(w->jobs, ".a.lua", "1");
    put(w->jobs, "#a.lua", "1");
    put(w->jobs, "a.lua~", "1");
    put(w->jobs, "old.off", "1");
    char *folder = text_path(w->jobs, "folder.lua");
    assert_int_equal(mkdir(folder, 0700), 0);
    memory_free(folder);
    pthread_t thread = start_without_signals(change_files, w);
    assert_int_equal(run(w), 0);
    assert_int_equal(pthread_join(thread, NULL), 0);
    assert_int_equal(folder_count(w->copies), 2);
}

static void a_folder_that_is_missing_is_an_error(void **state)
{
    struct world *w = *state;
    assert_int_equal(rmdir(w->jobs), 0);
    assert_int_equal(run(w), MILL_ENOENT);
    assert_non_null(strstr(w->e.message, w->jobs));
    assert_int_equal(mkdir(w->jobs, 0700), 0);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(scripts_are_started_when_they_come_or_are_saved, begin,
                                        end),
        cmocka_unit_test_setup_teardown(a_folder_that_is_missing_is_an_error, begin, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
