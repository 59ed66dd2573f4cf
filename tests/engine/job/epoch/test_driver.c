/* Goal: an epoch's times and its share of the input follow docs/internals/epoch.md; an epoch
 * that is run again reads the same; stages run in their order on any number of workers; an epoch
 * ends when its time is up, the input is through, or somebody says so. Method: whole epochs without
 * threads or time (epoch_world.h); real folders. */
#include <stdio.h>
#include <string.h>

#include "epoch_world.h"

/* --- times --- */

static void a_virtual_clock_steps_by_the_interval(void **state)
{
    struct epochs *x = *state;
    epochs_plan(x, "batch = '5s'",
                "values:map(function(v) return {v, mill.now()} end):to_stdout()");
    run_queue(x->run, "[1]");
    run_queue(x->run, "[2]");
    epochs_open(x);
    epochs_commit(x);
    assert_string_equal(epochs_rows(x, 0), "[1,5000]\n");
    assert_true(x->driver.last.time_ms == 5000 && x->driver.last.clock_ms == 5000);
    epochs_commit(x);
    assert_string_equal(epochs_rows(x, 0), "[2,10000]\n");
    assert_true(x->driver.last.time_ms == 10000 && x->driver.last.clock_ms == 10000);
}

/* T is the clock rounded down, but never less than the last and one interval; C does not go back.
 */
static void times_follow_the_machine_s_clock(void **state)
{
    struct epochs *x = *state;
    epochs_plan(x, "batch = '1s'", "values:to_stdout()");
    for (int i = 0; i < 5; i++) {
        run_queue(x->run, "[1]");
    }
    x->run->options.job.mode.clock = MODE_CLOCK_MACHINE;
    epochs_open(x);
    static const int64_t machine[] = {7300, 7400, 20999, 15000, 23000};
    static const int64_t passed[] = {0, 100, 13699, 13700, 15700}; /* the fourth has jumped back */
    static const int64_t times[] = {7000, 8000, 20000, 21000, 23000};
    for (int i = 0; i < 5; i++) {
        x->elapsed_us = passed[i] * 1000;
        x->now_ms = machine[i] - passed[i];
        epochs_commit(x);
        assert_int_equal(x->driver.last.time_ms, times[i]);
        assert_int_equal(x->driver.last.clock_ms, 7300); /* with once it stands still */
    }
}

static void the_clock_moves_when_not_once_and_never_back(void **state)
{
    struct epochs *x = *state;
    epochs_plan(x, "batch = '10ms'", "values:to_stdout()");
    for (int i = 0; i < 4; i++) {
        run_queue(x->run, "[1]");
    }
    x->run->options.job.mode.clock = MODE_CLOCK_MACHINE;
    x->run->options.job.mode.is_bounded = false;
    epochs_open(x);
    static const int64_t machine[] = {7300, 7400, 7350, 8000};
    static const int64_t clocks[] = {7300, 7400, 7400, 8000};
    for (int i = 0; i < 4; i++) {
        x->now_ms = machine[i] - x->elapsed_us / 1000;
        epochs_commit(x);
        assert_int_equal(x->driver.last.clock_ms, clocks[i]);
    }
}

/* --- shares --- */

/* `lines` lines of 100 bytes. */
static void write_lines(struct epochs *x, const char *name, uint32_t lines)
{
    char *text = memory_alloc(lines * 100 + 1);
    for (uint32_t i = 0; i < lines; i++) {
        snprintf(text + (size_t)i * 100, 101, "%099u\n", i);
    }
    run_write(x->run, name, text);
    memory_free(text);
}

static void counts_are(struct epochs *x, const char *first, const char *second)
{
    epochs_commit(x);
    assert_string_equal(epochs_rows(x, 0), first);
    assert_string_equal(epochs_rows(x, 1), second);
}

static const char two_folders[] = "job:text_file_stream('FOLDER/a'):count():to_stdout()\n"
                                  "job:text_file_stream('FOLDER/b'):count():to_stdout()";

/* 10,000 bytes an epoch: 50 lines each. */
static void sources_share_the_epoch_equally(void **state)
{
    struct epochs *x = *state;
    epochs_plan(x, "batch_bytes = '10000B'", two_folders);
    write_lines(x, "a/1.txt", 120);
    write_lines(x, "b/1.txt", 120);
    epochs_open(x);
    counts_are(x, "50\n", "50\n");
    counts_are(x, "50\n", "50\n");
    counts_are(x, "20\n", "20\n");
    assert_int_equal(epochs_step(x), EPOCHS_FINISHED);
    assert_int_equal(x->count, 3);
}

static void who_has_less_left_lends_the_rest_to_the_next(void **state)
{
    struct epochs *x = *state;
    epochs_plan(x, "batch_bytes = '10000B'", two_folders);
    write_lines(x, "a/1.txt", 10);
    write_lines(x, "b/1.txt", 200);
    epochs_open(x);
    counts_are(x, "10\n", "90\n");
    counts_are(x, "0\n", "100\n");
    counts_are(x, "0\n", "10\n");
}

static void a_share_ends_with_the_line_of_its_last_byte(void **state)
{
    struct epochs *x = *state;
    epochs_plan(x, "batch_bytes = '10001B'",
                "job:text_file_stream('FOLDER/a'):count():to_stdout()");
    write_lines(x, "a/1.txt", 150);
    write_lines(x, "a/2.txt", 150);
    epochs_open(x);
    epochs_commit(x);
    assert_string_equal(epochs_rows(x, 0), "101\n");
    epochs_commit(x);
    assert_string_equal(epochs_rows(x, 0), "101\n");
    epochs_commit(x);
    assert_string_equal(epochs_rows(x, 0), "98\n");
}

static void what_was_read_is_kept_with_the_epoch(void **state)
{
    struct epochs *x = *state;
    /* Ranges are noted as blocks end: in order with one worker. */
    epochs_plan(x, "batch_bytes = '5000B', workers = 1",
                "job:text_file_stream('FOLDER/a'):count():to_stdout()");
    write_lines(x, "a/1.txt", 70);
    write_lines(x, "a/2.txt", 10);
    epochs_open(x);
    epochs_commit(x);
    assert_int_equal(x->driver.commit.record.range_count, 1);
    assert_true(x->driver.input.read.items[0].from == 0 &&
                x->driver.input.read.items[0].to == 5000);
    epochs_commit(x);
    assert_int_equal(x->driver.commit.record.range_count, 2);
    assert_true(x->driver.input.read.items[0].from == 5000 &&
                x->driver.input.read.items[0].to == 7000);
    assert_true(x->driver.input.read.items[1].from == 0 &&
                x->driver.input.read.items[1].to == 1000);
}

/* --- again --- */

static void an_abandoned_epoch_reads_the_same(void **state)
{
    struct epochs *x = *state;
    epochs_plan(x, "batch_bytes = '5000B', deadline = '100ms', workers = 2",
                "local s = job:text_file_stream('FOLDER/a')"
                ":map(function(l) local n = tonumber(l) if n == 33 then while true do end end"
                " return {n, mill.now(), math.random(1e9)} end)\n"
                "s:map(function(t) return t[1] end):to_stdout()\n"
                "s:map(function(t) return t[2] end):count_by_value():to_stdout()\n"
                "s:map(function(t) return t[3] end):reduce(mill.sum):to_stdout()");
    write_lines(x, "a/1.txt", 70);
    epochs_open(x);
    epochs_commit(x);
    char *first = memory_text(epochs_rows(x, 0));
    assert_null(strstr(first, "\n33\n"));
    assert_non_null(strstr(first, "\n32\n34\n"));
    assert_non_null(strstr(first, "\n49\n"));
    assert_null(strstr(first, "\n50\n"));
    assert_string_equal(epochs_rows(x, 1), "[1000,49]\n");
    assert_non_null(strstr(epochs_rows(x, 3), "ran past its deadline"));
    assert_int_equal(x->driver.pool.attempt, 2);
    char *sum = memory_text(epochs_rows(x, 2));
    epochs_forget(x);
    epochs_open(x);
    epochs_commit(x);
    assert_string_equal(epochs_rows(x, 0), first);
    assert_string_equal(epochs_rows(x, 2), sum);
    memory_free(first);
    memory_free(sum);
}

/* --- stages --- */

static void workers_change_nothing(void **state)
{
    struct epochs *x = *state;
    char *expected[4] = {0};
    write_lines(x, "a/1.txt", 3000);
    write_lines(x, "a/2.txt", 500);
    for (int workers = 1; workers <= 4; workers += 1) {
        char options[100];
        snprintf(options, sizeof options, "batch_bytes = '100000B', workers = %d", workers);
        epochs_plan(x, options,
                    "local s = job:text_file_stream('FOLDER/a')"
                    ":map(function(l) return tonumber(l) end)\n"
                    "s:to_stdout()\n"
                    "s:map_to_pair(function(n) return n % 17, n end):reduce_by_key(mill.sum)"
                    ":map_to_pair(function(k, v) return v % 5, k end)"
                    ":reduce_by_key(function(a, b) return a + b end):to_stdout()\n"
                    "s:top(3, function(n) return n % 100 end):to_stdout()\n"
                    "s:map_to_pair(function(n) return n % 3, n end)"
                    ":update_state_by_key(function(vs, s) return (s or 0) + #vs end):to_stdout()");
        epochs_forget(x);
        epochs_open(x);
        epochs_commit(x);
        epochs_commit(x);
        for (uint32_t i = 0; i < 4; i++) {
            if (workers == 1) {
                expected[i] = memory_text(epochs_rows(x, i));
            }
            assert_string_equal(epochs_rows(x, i), expected[i]);
        }
    }
    for (uint32_t i = 0; i < 4; i++) {
        assert_true(strlen(expected[i]) > 4);
        memory_free(expected[i]);
    }
}

static void a_folder_that_is_not_there_ends_a_first_epoch(void **state)
{
    struct epochs *x = *state;
    epochs_plan(x, "", "job:text_file_stream('FOLDER/nothing'):to_stdout()");
    epochs_open(x);
    assert_int_equal(epochs_step(x), EPOCHS_FAILED);
    assert_int_equal(x->error.code, MILL_ENOENT);
    assert_non_null(strstr(x->error.message, "nothing"));
}

static void an_error_that_on_error_forbids_ends_the_job(void **state)
{
    struct epochs *x = *state;
    epochs_plan(x, "on_error = 'fail'", "values:map(function(v) error('no', 0) end):to_stdout()");
    run_queue(x->run, "[1]");
    epochs_open(x);
    assert_int_equal(epochs_step(x), EPOCHS_FAILED);
    assert_int_equal(x->error.code, MILL_EFAILED);
    assert_non_null(strstr(x->error.message, "map at job.lua:1: no"));
}

/* --- ends --- */

static void open_live(struct epochs *x, const char *options)
{
    epochs_plan(x, options, "values:count():to_stdout()");
    run_queue(x->run, "[1,2]");
    x->run->options.job.mode.is_bounded = false;
    x->run->options.job.mode.clock = MODE_CLOCK_MACHINE;
    epochs_open(x);
}

static void the_clock_cuts_at_multiples_of_the_interval(void **state)
{
    struct epochs *x = *state;
    x->now_ms = 7300;
    open_live(x, "batch = '1s'");
    epochs_commit(x);
    assert_string_equal(epochs_rows(x, 0), "2\n");
    assert_int_equal(x->elapsed_us, 700000);
    epochs_commit(x);
    assert_string_equal(epochs_rows(x, 0), "0\n");
    assert_int_equal(x->elapsed_us, 1700000);
    assert_true(x->driver.last.time_ms == 8000 && x->report.processing_us == 0);
}

static void a_stop_ends_the_epoch_before_its_time(void **state)
{
    struct epochs *x = *state;
    open_live(x, "batch = '1h'");
    driver_stop(&x->driver);
    epochs_commit(x);
    assert_true(x->driver.epoch.kind == EPOCH_BEFORE_STOP && x->elapsed_us == 0);
}

static void stop(struct epochs *x)
{
    driver_stop(&x->driver);
}

static void with_once_a_stop_drops_what_is_not_prepared(void **state)
{
    struct epochs *x = *state;
    epochs_plan(x, "", "values:count():to_stdout()");
    run_queue(x->run, "[1]");
    run_queue(x->run, "[1]");
    epochs_open(x);
    x->before_background = stop; /* too late for this epoch */
    epochs_commit(x);
    assert_int_equal(driver_begin(&x->driver, &x->error), 1);
    x->driver.goal = DRIVER_GOAL_CONTINUE;
    x->driver.epoch.kind = EPOCH_REGULAR;
    driver_on(&x->driver);
    driver_stop(&x->driver);
    assert_int_equal(x->state, EPOCHS_DROPPED);
    assert_int_equal(x->driver.last.number, 1);
}

/* As a reload does between two epochs. */
static void another_job_goes_on_from_the_last_epoch(void **state)
{
    struct epochs *x = *state;
    static const char script[] = "values:map_to_pair(function(v) return v, 1 end)"
                                 ":update_state_by_key(function(vs, s) return (s or 0) + %d * #vs"
                                 " end):to_stdout()";
    char text[200];
    for (int factor = 1; factor <= 100; factor *= 10) {
        snprintf(text, sizeof text, script, factor);
        epochs_plan(x, "", text);
        for (int i = 0; i < 3; i++) {
            run_queue(x->run, "[7]");
        }
        epochs_open(x);
        epochs_commit(x);
        epochs_close(x);
    }
    epochs_open(x);
    assert_int_equal(x->driver.last.number, 3);
    assert_int_equal(x->driver.last.time_ms, 3000);
    assert_int_equal(epochs_step(x), EPOCHS_FINISHED);
}

static void work_while_running(struct driver *d)
{
    while (d->status == DRIVER_RUNNING) {
        pool_work(&d->pool);
        driver_on(d);
    }
}

static void the_status_follows_an_epoch_through_a_full_disk(void **state)
{
    struct epochs *x = *state;
    struct driver *d = &x->driver;
    epochs_plan(x, "", "values:count():to_stdout()");
    run_queue(x->run, "[1]");
    epochs_open(x);
    assert_int_equal(d->status, DRIVER_IDLE);
    store_memory_fail(x->data.store, 1, MILL_ENOSPC);
    assert_int_equal(driver_begin(d, &x->error), 1);
    assert_true(d->epoch.run == EPOCH_FIRST_RUN && d->epoch.kind == EPOCH_END_OF_INPUT);
    work_while_running(d);
    assert_true(d->status == DRIVER_WAITS_FOR_SPACE && d->sources == DRIVER_SOURCES_HELD);
    driver_wake(d);
    assert_true(d->status == DRIVER_RUNNING && d->epoch.run == EPOCH_REPLAY);
    work_while_running(d);
    assert_true(d->status == DRIVER_IDLE && d->sources == DRIVER_SOURCES_READ);
    assert_int_equal(d->last.number, 1);
    epochs_close(x);
    assert_int_equal(d->status, DRIVER_CLOSED);
}

static void drop_while_committing(struct epochs *x)
{
    if (x->driver.background == DRIVER_BACKGROUND_COMMITTING) {
        driver_drop(&x->driver);
    }
}

static void a_commit_that_has_begun_completes_after_a_drop(void **state)
{
    struct epochs *x = *state;
    epochs_plan(x, "", "values:count():to_stdout()");
    run_queue(x->run, "[1]");
    epochs_open(x);
    x->before_background = drop_while_committing;
    epochs_commit(x);
    assert_true(x->driver.status == DRIVER_ENDED && x->driver.last.number == 1);
}

static void a_dropped_epoch_does_not_wait_for_space(void **state)
{
    struct epochs *x = *state;
    epochs_plan(x, "", "values:count():to_stdout()");
    run_queue(x->run, "[1]");
    epochs_open(x);
    x->before_background = drop_while_committing;
    store_memory_fail(x->data.store, 1, MILL_ENOSPC);
    assert_int_equal(driver_begin(&x->driver, &x->error), 1);
    work_while_running(&x->driver);
    assert_int_equal(x->driver.status, DRIVER_ENDED);
    assert_true(x->wake_us == 0 && x->driver.last.number == 0);
}

/* --- an exchange without brokers --- */

static struct fake_exchange {
    struct exchange base;
    bool has_backlog;
    bool is_draining;
    bool can_drain_further;
    uint32_t commits;
    bool is_open;
} fake;

static int fake_open(struct exchange **result, const struct job *job, const struct pool *pool,
                     struct error *e)
{
    (void)pool;
    (void)e;
    fake = (struct fake_exchange){{job->options.exchange_ops}, .is_open = true};
    *result = &fake.base;
    return 0;
}

static void fake_close(struct exchange *x)
{
    ((struct fake_exchange *)x)->is_open = false;
}

static void fake_begin(struct exchange *x, struct host_epoch *of)
{
    (void)x;
    (void)of;
}

static int fake_take(struct exchange *x, struct error *e)
{
    (void)e;
    return ((struct fake_exchange *)x)->has_backlog;
}

static bool fake_is_draining(const struct exchange *x)
{
    return ((const struct fake_exchange *)x)->is_draining;
}

static bool fake_can_drain_further(const struct exchange *x)
{
    return ((const struct fake_exchange *)x)->can_drain_further;
}

static uint64_t fake_count(const struct exchange *x)
{
    (void)x;
    return 0;
}

static void fake_commit_into(const struct exchange *x, struct store_batch *batch)
{
    (void)x;
    (void)batch;
}

static void fake_committed(struct exchange *x)
{
    ((struct fake_exchange *)x)->commits++;
}

/* The script has no stages and no event time, so the other functions are not called. */
static const struct exchange_ops fake_ops = {
    .open = fake_open,
    .close = fake_close,
    .begin = fake_begin,
    .take = fake_take,
    .is_draining = fake_is_draining,
    .can_drain_further = fake_can_drain_further,
    .count = fake_count,
    .commit_into = fake_commit_into,
    .committed = fake_committed,
};

static void a_backlog_and_a_drain_hold_the_sources(void **state)
{
    static const struct share share = {"cluster", .shards = SHARDS_ALL};
    struct epochs *x = *state;
    epochs_plan(x, "", "values:to_stdout()");
    run_queue(x->run, "[1]");
    run_queue(x->run, "[2]");
    x->run->options.job = (struct job_options){
        .mode = modes[MODE_PROFILE], .share = &share, .exchange_ops = &fake_ops};
    x->run->options.job.mode.is_bounded = false;
    epochs_open(x);
    fake.has_backlog = true;
    epochs_commit(x);
    fake.has_backlog = false;
    fake.is_draining = true;
    epochs_commit(x);
    assert_int_equal(x->driver.total_records, 0);
    fake.is_draining = false;
    epochs_commit(x);
    assert_string_equal(epochs_rows(x, 0), "1\n");
    epochs_close(x);
    assert_true(fake.commits == 3 && !fake.is_open);
}

static void a_drain_waits_for_no_interval_and_uses_up_none(void **state)
{
    static const struct share share = {"cluster", .shards = SHARDS_ALL};
    struct epochs *x = *state;
    x->now_ms = 7300;
    epochs_plan(x, "batch = '1s'", "values:to_stdout()");
    x->run->options.job = (struct job_options){
        .mode = modes[MODE_PROFILE], .share = &share, .exchange_ops = &fake_ops};
    x->run->options.job.mode.is_bounded = false;
    x->run->options.job.mode.clock = MODE_CLOCK_MACHINE;
    epochs_open(x);
    fake.is_draining = fake.can_drain_further = true;
    epochs_commit(x);
    epochs_commit(x);
    assert_true(x->elapsed_us == 0 && x->driver.last.time_ms == 7001);
    fake.can_drain_further = false;
    epochs_commit(x);
    assert_int_equal(x->elapsed_us, 700000);
    fake.is_draining = false;
    epochs_commit(x);
    assert_int_equal(x->driver.last.time_ms, 8000);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, epochs_begin_test, epochs_end_test)

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        TEST(a_virtual_clock_steps_by_the_interval),
        TEST(times_follow_the_machine_s_clock),
        TEST(the_clock_moves_when_not_once_and_never_back),
        TEST(sources_share_the_epoch_equally),
        TEST(who_has_less_left_lends_the_rest_to_the_next),
        TEST(a_share_ends_with_the_line_of_its_last_byte),
        TEST(what_was_read_is_kept_with_the_epoch),
        TEST(an_abandoned_epoch_reads_the_same),
        TEST(workers_change_nothing),
        TEST(a_folder_that_is_not_there_ends_a_first_epoch),
        TEST(an_error_that_on_error_forbids_ends_the_job),
        TEST(the_clock_cuts_at_multiples_of_the_interval),
        TEST(a_stop_ends_the_epoch_before_its_time),
        TEST(with_once_a_stop_drops_what_is_not_prepared),
        TEST(another_job_goes_on_from_the_last_epoch),
        TEST(the_status_follows_an_epoch_through_a_full_disk),
        TEST(a_commit_that_has_begun_completes_after_a_drop),
        TEST(a_dropped_epoch_does_not_wait_for_space),
        TEST(a_backlog_and_a_drain_hold_the_sources),
        TEST(a_drain_waits_for_no_interval_and_uses_up_none),
    };
    return cmocka_run_group_tests(tests, job_group_begin, job_group_end);
}
