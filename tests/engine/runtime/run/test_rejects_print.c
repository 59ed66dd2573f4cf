/* Goal: what is left out is printed at the end of a run, and at most once a minute before; an epoch
 * that runs again counts once; dead letters stay below their limit within an epoch.
 * Method: runs in a data directory, and epoch by epoch with a clock that is put back; the log. */
#include <stdio.h>
#include <string.h>

#include "base/log.h"
#include "base/text.h"
#include "run_world.h"
#include "runtime/run/rejects_print.h"

static char said[8192];

static void note(void *context, enum log_level level, const char *line)
{
    size_t used = strlen(said);
    (void)context;
    assert_int_equal(level, LOG_WARN);
    assert_true(used + strlen(line) + 2 < sizeof said);
    strcat(strcat(said, line), "\n");
}

static int begin(void **state)
{
    int rc = run_begin_test(state);
    said[0] = '\0';
    log_to(note, NULL, LOG_WARN);
    return rc;
}

static int end(void **state)
{
    log_to(NULL, NULL, LOG_INFO);
    return run_end_test(state);
}

/* The log has this text, so often. */
static void is_said(const char *text, int times)
{
    int count = 0;
    for (const char *at = strstr(said, text); at != NULL; at = strstr(at + 1, text)) {
        count++;
    }
    if (count != times) {
        fail_msg("\"%s\" is there %d times, not %d, in: %s", text, count, times, said);
    }
}

static void run(struct run *x, const char *options, const char *script)
{
    run_plan(x, options, script);
    if (run_once(x) != 0) {
        fail_msg("%s", x->error.message);
    }
}

static const char adds[] =
    "job:text_file_stream('FOLDER/in'):map(function(l) return l + 1 end):to_stdout()";

static void the_end_says_how_many_why_and_where(void **state)
{
    struct run *x = *state;
    run_write(x, "in/a", "1\n2\nx\n");
    run_write(x, "in/b", "y\n");
    run(x, "workers = 2", adds);
    is_said("map at job.lua:1: 2 records failed, and are kept in ", 1);
    is_said("/data/dead_letters; the first: ", 1);
    is_said("/in/a:3: job.lua:1: attempt to perform arithmetic on local 'l' (a string value)\n", 1);
    said[0] = '\0';
    run(x, "", adds);
    assert_string_equal(said, ""); /* nothing new, and nothing of the run before */
}

static void a_clean_run_says_nothing(void **state)
{
    struct run *x = *state;
    run_write(x, "in/a", "1\n2\n");
    run(x, "", adds);
    assert_string_equal(said, "");
}

static void what_is_skipped_is_said_too(void **state)
{
    struct run *x = *state;
    run_write(x, "in/a", "1\n\nx\n");
    run(x, "on_error = 'skip'", adds);
    is_said("2 records failed, and were skipped; the first: ", 1);
    is_said("/in/a:2: job.lua:1: ", 1);
    assert_string_equal(run_list(x, "data/dead_letters"), "");
}

static void late_records_are_said_by_operator(void **state)
{
    static const char windows[] =
        "job:text_file_stream('FOLDER/in'):event_time(function(l) return l:match('%d+') end)"
        ":map_to_pair(function(l) return l, 1 end):tumbling('10ms'):count():to_stdout()";
    struct run *x = *state;
    for (int dropped = 0; dropped < 2; dropped++) {
        const char *options = dropped != 0 ? "late = 'drop', workers = 1" : "workers = 1";
        x->options.fresh = true;
        run_write(x, "in/a", "100 first\n");
        remove(run_path(x, "in/b"));
        run(x, options, windows);
        x->options.fresh = false;
        said[0] = '\0';
        run_write(x, "in/b", "200 good\n5 late\n6 late\n7 late\n");
        run(x, options, windows);
        is_said("tumbling_count at job.lua:1: 3 records were late, and ", 1);
        is_said(dropped != 0 ? "dropped; the first: " : "/data/late; the first: ", 1);
        is_said("/in/b:2. The watermark was moved to 1970-01-01T00:00:00.110Z by the end of ", 1);
    }
}

/* --- while it runs --- */

static void print_due(struct run *x)
{
    rejects_print_due(&x->runner.now->driver.commit.rejects, x->runner.begun_us);
}

static void step(struct run *x, const char *lines)
{
    static int number;
    char name[32];
    snprintf(name, sizeof name, "in/%04d", ++number);
    run_write(x, name, lines);
    if (run_step(x) != 0) {
        fail_msg("%s", x->error.message);
    }
    print_due(x);
}

static void open_live(struct run *x, bool once)
{
    run_write(x, "in/0", "1\n");
    x->data = text_path(x->folder, "data");
    x->options = (struct runner_options){.job = {.mode = modes[once ? MODE_ONCE : MODE_LIVE]}};
    run_plan(x, "batch = '5ms', workers = 1", adds);
    if (run_open(x) != 0) {
        fail_msg("%s", x->error.message);
    }
}

static void a_minute_goes_by(struct run *x)
{
    struct rejects *l = &x->runner.now->driver.commit.rejects;
    x->runner.begun_us -= REJECTS_PAUSE_US;
    for (uint32_t i = 0; i < l->run.count; i++) {
        l->run.items[i].printed_us -= REJECTS_PAUSE_US;
    }
}

static void a_running_job_says_it_once_a_minute(void **state)
{
    struct run *x = *state;
    open_live(x, false);
    step(x, "a\n");
    is_said("1 record failed", 1);
    step(x, "b\n1\nc\n");
    step(x, "d\n");
    is_said("failed", 1);
    a_minute_goes_by(x);
    step(x, "1\n");
    is_said("3 more records (4 since the start) failed", 1);
    is_said("; the first: ", 1);
    is_said(":1: job.lua:1", 2);
    rejects_print_rest(&x->runner.now->driver.commit.rejects);
    is_said("failed", 2); /* all was said just now */
    a_minute_goes_by(x);
    rejects_print_rest(&x->runner.now->driver.commit.rejects);
    is_said(": 4 records failed", 1);
}

static void a_short_run_waits_for_its_end(void **state)
{
    struct run *x = *state;
    open_live(x, true);
    run_write(x, "in/1", "a\n");
    assert_int_equal(run_step(x), 0);
    print_due(x);
    assert_string_equal(said, "");
    a_minute_goes_by(x);
    print_due(x);
    is_said("1 record failed", 1);
}

static void many_reasons_make_few_lines(void **state)
{
    struct run *x = *state;
    open_live(x, false);
    struct reasons *files = &x->runner.now->job.unread;
    for (uint32_t i = 0; i < 12; i++) {
        const char text[] = {(char)('a' + i / 2), '\0'};
        for (uint32_t n = 0; n < 20 - i; n++) {
            (void)reasons_count(files, REASON_SKIPPED, 1 + i % 2, text, NULL);
        }
    }
    print_due(x);
    is_said(" records failed, and were skipped; ", 10);
    is_said("\n19 more were left out, for 2 other reasons\n", 1);
    assert_true(strstr(said, ": 20 records") < strchr(said, '\n'));
}

static void a_file_is_said_when_it_is_left_out(void **state)
{
    struct run *x = *state;
    run_write(x, "in/a.gz", "\x1f\x8b\x08 no gzip\n");
    run_write(x, "in/b.gz", "\x1f\x8b\x08 no gzip\n");
    run_write(x, "in/c", "1\n");
    run(x, "workers = 1", adds);
    is_said("2 files were left out, the first: ", 1);
    is_said("/in/a.gz is not a valid .gz file", 1);
    is_said("\n", 1);
}

/* --- the limit --- */

static void dead_letters_end_the_job_within_the_epoch(void **state)
{
    struct run *x = *state;
    char *lines = memory_alloc(40001);
    for (int i = 0; i < 20000; i++) {
        memcpy(lines + 2 * i, "x\n", 3);
    }
    run_write(x, "in/a", lines);
    memory_free(lines);
    run_plan(x, "dead_letters_max = '1MiB', workers = 2", adds);
    assert_int_equal(run_once(x), MILL_EFAILED);
    const char *message = x->error.message;
    assert_non_null(strstr(message, "would exceed dead_letters_max = 1048576"));
    assert_non_null(strstr(message, "nothing of batch 1 was committed"));
    assert_non_null(strstr(message, "Most often map at job.lua:1 failed"));
    assert_non_null(strstr(message, "/in/a:1: job.lua:1: attempt to perform arithmetic"));
    assert_string_equal(run_list(x, "data/dead_letters"), "");
    assert_string_equal(said, "");
    run(x, "dead_letters_max = '100MiB', max_error_ratio = 1", adds);
    is_said("20000 records failed", 1);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        TEST(the_end_says_how_many_why_and_where),
        TEST(a_clean_run_says_nothing),
        TEST(what_is_skipped_is_said_too),
        TEST(late_records_are_said_by_operator),
        TEST(a_running_job_says_it_once_a_minute),
        TEST(a_short_run_waits_for_its_end),
        TEST(many_reasons_make_few_lines),
        TEST(a_file_is_said_when_it_is_left_out),
        TEST(dead_letters_end_the_job_within_the_epoch),
    };
    return cmocka_run_group_tests(tests, job_group_begin, job_group_end);
}
