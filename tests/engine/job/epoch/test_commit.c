/* Goal: one batch holds all that an epoch did, and nothing of it without it; error ratios and
 * probation are judged there. A job that waits for input writes nothing and shows what it should in
 * each batch; whatever has to be kept is kept. Method: whole epochs without threads or time
 * (epoch_world.h); the store in memory read after each. */
#include <stdio.h>
#include <string.h>

#include "epoch_world.h"
#include "pipeline/state/meta.h"

/* A value of META. @return whether it is there */
static bool meta(struct epochs *x, struct store_key key, struct buffer *value)
{
    buffer_init(value, 1 << 20);
    return store_get(x->data.store, STORE_META, store_key_slice(&key), value, NULL) == 0;
}

static uint32_t count(struct epochs *x, enum store_family f)
{
    struct slice none = {"", 0};
    struct store_iterator *i = store_iterate(x->data.store, f, none, none);
    struct slice key;
    struct slice value;
    uint32_t n = 0;
    while (store_next(i, &key, &value, NULL) == 1) {
        n++;
    }
    store_iterate_end(i);
    return n;
}

static void a_batch_has_record_state_position_and_script(void **state)
{
    struct epochs *x = *state;
    struct buffer value;
    struct epoch_record r;
    epochs_plan(x, "batch = '2s'",
                "values:map_to_pair(function(v) return v, 1 end)"
                ":update_state_by_key(function(vs, s) return (s or 0) + #vs end)"
                ":to_stdout()");
    run_queue(x->run, "[1,2,2]");
    epochs_open(x);
    assert_false(meta(x, meta_key(META_EPOCH), &value));
    buffer_deinit(&value);
    epochs_commit(x);
    assert_true(meta(x, meta_key(META_EPOCH), &value));
    assert_int_equal(epoch_record_decode((struct slice){value.data, value.size}, &r, NULL), 0);
    buffer_deinit(&value);
    assert_true(r.number == 1 && r.time_ms == 2000 && r.interval_ms == 2000 && r.records == 3);
    assert_true(r.script_hash == source_text_hash(&x->run->job->source));
    assert_true(r.range_count == 1 && r.ranges[0].from == 0 && r.ranges[0].to == 1);
    assert_true(r.window_records == 3 && r.window_errors == 0);
    epoch_record_deinit(&r);
    assert_true(meta(x, store_key_history(1), &value));
    buffer_deinit(&value);
    assert_true(meta(x, meta_key(META_GRAPH), &value));
    buffer_deinit(&value);
    assert_true(meta(x, store_key_script(0), &value));
    buffer_deinit(&value);
    assert_int_equal(count(x, STORE_STATE), 2);
}

static void only_the_last_thousand_epochs_are_kept(void **state)
{
    struct epochs *x = *state;
    struct buffer value;
    epochs_plan(x, "", "values:count():to_stdout()");
    run_queue(x->run, "[1]");
    run_queue(x->run, "[1]");
    epochs_open(x);
    epochs_commit(x);
    x->driver.last.number = LIMIT_EPOCHS_KEPT;
    epochs_commit(x);
    assert_int_equal(x->driver.last.number, LIMIT_EPOCHS_KEPT + 1);
    assert_false(meta(x, store_key_history(1), &value));
    buffer_deinit(&value);
    assert_true(meta(x, store_key_history(LIMIT_EPOCHS_KEPT + 1), &value));
    buffer_deinit(&value);
}

static void a_failed_write_leaves_the_epoch_before(void **state)
{
    struct epochs *x = *state;
    epochs_plan(x, "",
                "values:map_to_pair(function(v) return v, 1 end)"
                ":update_state_by_key(function(vs, s) return (s or 0) + #vs end):to_stdout()");
    run_queue(x->run, "[1]");
    run_queue(x->run, "[1]");
    epochs_open(x);
    epochs_commit(x);
    store_memory_fail(x->data.store, 1, MILL_EIO);
    assert_int_equal(epochs_step(x), EPOCHS_FAILED);
    assert_int_equal(x->error.code, MILL_EIO);
    assert_int_equal(x->driver.last.number, 1);
}

/* --- errors --- */

/* `good` then `bad` records. @owns the caller */
static char *records(int good, int bad)
{
    char *json = memory_alloc((size_t)(good + bad) * 2 + 3);
    size_t size = 0;
    json[size++] = '[';
    for (int i = 0; i < good + bad; i++) {
        json[size++] = i < good ? '1' : '0';
        json[size++] = ',';
    }
    json[size - 1] = ']';
    json[size] = '\0';
    return json;
}

static const char fails_on_zero[] =
    "values:map(function(v) if v == 0 then error('zero', 0) end return v end):count():to_stdout()";

static void queue_records(struct epochs *x, int good, int bad)
{
    char *json = records(good, bad);
    run_queue(x->run, json);
    memory_free(json);
}

static void too_many_errors_end_the_job_after_their_commit(void **state)
{
    struct epochs *x = *state;
    epochs_plan(x, "max_error_ratio = 0.05", fails_on_zero);
    queue_records(x, 1880, 99);
    queue_records(x, 100, 1);
    queue_records(x, 10, 60);
    epochs_open(x);
    epochs_commit(x); /* 99 errors are never too many */
    epochs_commit(x); /* 100 of 2,080 */
    epochs_commit(x);
    assert_int_equal(x->driver.fault.code, MILL_EFAILED);
    const char *message = x->driver.fault.message;
    assert_non_null(strstr(message, "160 of the last 2150 records failed"));
    assert_non_null(strstr(message, "the batch was committed"));
    assert_non_null(strstr(message, "--fresh"));
    assert_non_null(strstr(message, "--option max_error_ratio=1"));
    assert_int_equal(x->driver.last.number, 3);
}

static void the_ratio_is_over_the_last_ten_thousand_records(void **state)
{
    struct epochs *x = *state;
    epochs_plan(x, "max_error_ratio = 0.05", fails_on_zero);
    queue_records(x, 3000, 150);
    queue_records(x, 9999, 0);
    queue_records(x, 3000, 120);
    epochs_open(x);
    epochs_commit(x);
    assert_true(x->driver.commit.ratio.records == 3150 && x->driver.commit.ratio.errors == 150);
    epochs_commit(x); /* one record of those before still counts */
    assert_true(x->driver.commit.ratio.records == 10000 && x->driver.commit.ratio.errors == 0);
    epochs_commit(x);
    assert_true(x->driver.commit.ratio.records == 10000 && x->driver.commit.ratio.errors == 120);
}

static void a_ratio_of_one_never_ends_it(void **state)
{
    struct epochs *x = *state;
    epochs_plan(x, "max_error_ratio = 1", fails_on_zero);
    queue_records(x, 0, 5000);
    epochs_open(x);
    epochs_commit(x);
    assert_string_equal(epochs_rows(x, 0), "0\n");
    assert_int_equal(x->report.sum.errors, 5000);
}

/* --- probation --- */

static const char counts[] = "values:count():to_stdout()";

static void open_script(struct epochs *x, const char *options, const char *script)
{
    epochs_plan(x, options, script);
    queue_records(x, 200, 0);
    queue_records(x, 100, 150);
    epochs_open(x);
}

static void a_new_script_that_does_worse_commits_nothing(void **state)
{
    struct epochs *x = *state;
    open_script(x, "", counts);
    epochs_commit(x);
    open_script(x, "", fails_on_zero);
    assert_int_equal(epochs_step(x), EPOCHS_FAILED);
    assert_non_null(
        strstr(x->error.message, "the script is new, and its first batch fails for 150"));
    assert_non_null(strstr(x->error.message, "nothing was committed. Most often map at job.lua"));
    open_script(x, "", counts); /* the old script goes on where it was */
    epochs_commit(x);
    assert_string_equal(epochs_rows(x, 0), "250\n");
}

static void an_old_script_is_not_on_probation(void **state)
{
    struct epochs *x = *state;
    open_script(x, "", fails_on_zero);
    epochs_commit(x);
    epochs_commit(x);
    assert_non_null(strstr(x->driver.fault.message, "the batch was committed"));
    assert_string_equal(epochs_rows(x, 0), "100\n");
}

static void a_new_script_that_hangs_commits_nothing(void **state)
{
    struct epochs *x = *state;
    open_script(x, "", counts);
    epochs_commit(x);
    open_script(x, "deadline = '100ms'",
                "values:map(function(v) while true do end end):count():to_stdout()");
    assert_int_equal(epochs_step(x), EPOCHS_FAILED);
    assert_non_null(strstr(x->error.message, "the script is new: nothing was committed"));
}

/* --- epochs that are not stored --- */

enum { EPOCHS = 12 };

/* Reads a batch of two values, then nothing. @return how many epochs the store has at the end; the
 * last one is always among them */
static uint64_t run_for_some(void **state, const char *script)
{
    struct epochs *x = *state;
    epochs_plan(x, "batch = '20ms', workers = 1", script);
    run_queue(x->run, "[1,2]");
    x->run->options.job.mode.is_bounded = false;
    run_publish(x->run);
    x->run->options.job.mode.clock = MODE_CLOCK_MACHINE;
    epochs_open(x);
    for (int64_t before_ms = 0; x->count < EPOCHS; before_ms = x->report.time_ms) {
        epochs_commit(x);
        assert_true(x->report.time_ms > before_ms);
    }
    driver_stop(&x->driver);
    epochs_commit(x);
    return x->driver.last.number;
}

/* The input's, one for the marks of what was published, and the last. */
#define FEW 3

#define KEYED "values:map_to_pair(function(v) return v, 1 end)"

static void files_get_nothing(void **state)
{
    assert_in_range(run_for_some(state, "values:to_files('FOLDER/out')"), 1, FEW);
}

static void an_open_file_waits(void **state)
{
    assert_in_range(run_for_some(state, "values:to_files('FOLDER/out', {roll = '1h'})"), 1, FEW);
}

static void an_open_file_gets_its_name_in_time(void **state)
{
    struct epochs *x = *state;
    run_for_some(state, "values:to_files('FOLDER/out', {roll = '60ms'})");
    assert_string_equal(run_parts(x->run, "out"), "1\n2\n");
    assert_null(strstr(run_list(x->run, "out"), " ")); /* one part, made before the job ended... */
    assert_true(x->driver.last.number > 2);            /* ...in an epoch of its own */
}

static void states_wait_for_their_timeout(void **state)
{
    uint64_t stored = run_for_some(state, KEYED ":map_with_state(function(k, v, s) s:update(v) end,"
                                                " {timeout = '1h'}):to_files('FOLDER/out')");
    assert_in_range(stored, 1, FEW);
}

static void states_time_out_without_input(void **state)
{
    struct epochs *x = *state;
    run_for_some(state, KEYED ":map_with_state(function(k, v, s)"
                              " if s.timing_out then return k end s:update(v) end,"
                              " {timeout = '60ms'}):to_stdout()");
    assert_string_equal(x->run->out, "1\n2\n");
    assert_true(x->driver.last.number > 2); /* before the last epoch, in one of its own */
}

static void windows_close_without_input(void **state)
{
    struct epochs *x = *state;
    run_for_some(state, "values:event_time(function() return 1000 end, {idle = '60ms'})"
                        ":map_to_pair(function(v) return v, 1 end):tumbling('20ms'):count()"
                        ":map(function(k) return k end):to_stdout()");
    assert_string_equal(x->run->out, "1\n2\n");
}

static void states_that_stay_the_same_are_not_written(void **state)
{
    uint64_t stored =
        run_for_some(state, KEYED ":update_state_by_key(function(vs, s) return (s or 0) + #vs end,"
                                  " {emit = 'changed'}):to_files('FOLDER/out')");
    assert_in_range(stored, 1, FEW);
}

static void states_that_change_are(void **state)
{
    uint64_t stored =
        run_for_some(state, KEYED ":update_state_by_key(function(vs, s) return (s or 0) + 1 end,"
                                  " {emit = 'changed'}):to_files('FOLDER/out')");
    assert_true(stored >= EPOCHS);
}

static void what_is_shown_in_each_batch_is_shown(void **state)
{
    struct epochs *x = *state;
    assert_in_range(run_for_some(state, "values:count():to_stdout()"), 1, FEW + 1);
    uint32_t zeros = 0;
    for (const char *at = x->run->out; (at = strstr(at, "0\n")) != NULL; at++) {
        zeros++;
    }
    assert_in_range(zeros, EPOCHS - 2, EPOCHS + 1);
}

static void chance_is_not_the_same_in_each(void **state)
{
    struct epochs *x = *state;
    run_for_some(state, "values:count():map(function() return math.random(1e9) end):to_stdout()");
    char *rest = NULL;
    const char *before = "";
    uint32_t rows = 0;
    for (char *row = strtok_r(x->run->out, "\n", &rest); row; row = strtok_r(NULL, "\n", &rest)) {
        assert_string_not_equal(row, before);
        before = row;
        rows++;
    }
    assert_true(rows >= EPOCHS - 1);
}

/* A function may note the epoch that it has had. */
static void a_folder_for_each_batch_is_an_epoch_for_each(void **state)
{
    assert_true(run_for_some(state, "values:save_as_text_files('FOLDER/out')") >= EPOCHS);
}

/* Goal: a batch is written once, whether or not it is known at once that it was. Method: stores
 * that fail, or that cannot be opened again. */

static const char count_by_key[] = "values:map_to_pair(function(v) return v, 1 end)"
                                   ":update_state_by_key(function(vs, s) return (s or 0) + #vs end)"
                                   ":to_stdout()";

static void open_counts(struct epochs *x)
{
    epochs_plan(x, "", count_by_key);
    run_queue(x->run, "[1]");
    run_queue(x->run, "[1]");
    epochs_open(x);
}

static void an_unknown_commit_is_asked_for_until_it_is_known(void **state)
{
    struct epochs *x = *state;
    struct error e;
    open_counts(x);
    epochs_commit(x);
    struct commit *c = &x->driver.commit;
    c->result = COMMIT_UNKNOWN;
    x->data.view_count = 1; /* the store cannot be opened again now */
    assert_int_equal(commit_ask(c, 1, &e), MILL_ENOSPC);
    assert_int_equal(c->result, COMMIT_UNKNOWN);
    x->data.view_count = 0;
    assert_int_equal(commit_ask(c, 1, &e), 0);
    assert_int_equal(c->result, COMMIT_DONE);
    c->result = COMMIT_UNKNOWN;
    assert_int_equal(commit_ask(c, 2, &e), 0);
    assert_int_equal(c->result, COMMIT_NOT_DONE);
}

static void a_batch_that_was_not_written_is_made_again(void **state)
{
    struct epochs *x = *state;
    open_counts(x);
    epochs_commit(x);
    store_memory_fail(x->data.store, 1, MILL_ENOSPC);
    epochs_commit(x);
    assert_int_equal(x->driver.pool.attempt, 3);
    assert_string_equal(epochs_rows(x, 0), "[1,2]\n");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, epochs_begin_test, epochs_end_test)

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        TEST(a_batch_has_record_state_position_and_script),
        TEST(only_the_last_thousand_epochs_are_kept),
        TEST(a_failed_write_leaves_the_epoch_before),
        TEST(too_many_errors_end_the_job_after_their_commit),
        TEST(the_ratio_is_over_the_last_ten_thousand_records),
        TEST(a_ratio_of_one_never_ends_it),
        TEST(a_new_script_that_does_worse_commits_nothing),
        TEST(an_old_script_is_not_on_probation),
        TEST(a_new_script_that_hangs_commits_nothing),
        TEST(files_get_nothing),
        TEST(an_open_file_waits),
        TEST(an_open_file_gets_its_name_in_time),
        TEST(states_wait_for_their_timeout),
        TEST(states_time_out_without_input),
        TEST(windows_close_without_input),
        TEST(states_that_stay_the_same_are_not_written),
        TEST(states_that_change_are),
        TEST(what_is_shown_in_each_batch_is_shown),
        TEST(chance_is_not_the_same_in_each),
        TEST(a_folder_for_each_batch_is_an_epoch_for_each),
        TEST(an_unknown_commit_is_asked_for_until_it_is_known),
        TEST(a_batch_that_was_not_written_is_made_again),
    };
    return cmocka_run_group_tests(tests, job_group_begin, job_group_end);
}
