/* Goal: each operator's figures are what went through it, also where the engine does not count it.
 * Method: an epoch with records that each kind of operator loses. */
#include "inspect_world.h"
#include "pipeline/data/pack.h"
#include "runtime/run/stats.h"

static void figures_follow_the_records(void **state)
{
    struct run *x = *state;
    struct buffer answer;
    run_write(x, "in/a", "1\n\n2\nx\n");
    looking_step(x, true,
                 "job:text_file_stream('FOLDER/in'):filter(function(l) return l ~= '' end)"
                 ":map(function(l) return l + 0 end):map_to_pair(function(v) return v % 1, v end)"
                 ":reduce_by_key(function(a, b) return a + b end):to_stdout()");
    buffer_init(&answer, 100000);
    stats_pack(&x->runner.now->stats, &x->runner.now->driver, &answer);
    pack_map_from(&answer, 0);
    struct slice all = {answer.data, answer.size};
    struct slice operators = cell_find(all, "operators");
    assert_string_equal(looking_at(operators, 0, "out"), "4");
    assert_string_equal(looking_at(operators, 1, "in"), "4");
    assert_string_equal(looking_at(operators, 1, "filtered"), "1");
    assert_string_equal(looking_at(operators, 2, "dead"), "1");
    assert_string_equal(looking_at(operators, 3, "out"), "2");
    assert_string_equal(looking_at(operators, 4, "out"), "1");
    assert_string_equal(looking_at(operators, 5, "in"), "1");
    assert_string_equal(looking_at(cell_find(all, "sources"), 0, "files_done"), "1");
    struct slice loops = cell_find(all, "loops");
    assert_string_equal(looking_at(loops, 0, "records"), "4");
    assert_string_equal(looking_at(loops, 1, "records"), "1");
    assert_true(cell_of_msgpack(cell_find(cell_find(all, "batch"), "records")).num == 4);
    buffer_deinit(&answer);
}

static void states_have_a_size_and_partitions_a_time(void **state)
{
    struct run *x = *state;
    struct buffer answer;
    run_write(x, "in/a", "5000 x\n9000 y\n");
    run_write(x, "in/b", "3000 x\n");
    looking_step(x, false,
                 "job:text_file_stream('FOLDER/in')"
                 ":event_time(function(l) return tonumber(l:match('%d+')) end, {max_delay = '1s'})"
                 ":map_to_pair(function(l) return l:match('%a'), 1 end)"
                 ":tumbling('1h'):count():to_stdout()");
    buffer_init(&answer, 100000);
    stats_pack(&x->runner.now->stats, &x->runner.now->driver, &answer);
    pack_map_from(&answer, 0);
    struct slice all = {answer.data, answer.size};
    struct slice size = looking_find(cell_find(all, "operators"), 3, "state");
    assert_true(cell_of_msgpack(cell_find(size, "keys")).num == 2);
    assert_true(cell_of_msgpack(cell_find(size, "bytes")).num > 2);
    struct slice slowest = looking_find(cell_find(all, "event_times"), 0, "slowest");
    assert_true(text_ends_with(looking_at(slowest, 0, "partition"), "/in/b"));
    assert_string_equal(looking_at(slowest, 0, "watermark"), "2000");
    assert_string_equal(looking_at(slowest, 1, "watermark"), "8000");
    buffer_deinit(&answer);
}

static void a_loop_for_several_readers_has_a_step(void **state)
{
    struct run *x = *state;
    struct buffer answer;
    run_write(x, "in/a", "1\n");
    looking_step(x, true,
                 "local s = job:text_file_stream('FOLDER/in') s:to_stdout() s:count():to_stdout()");
    buffer_init(&answer, 100000);
    stats_pack(&x->runner.now->stats, &x->runner.now->driver, &answer);
    pack_map_from(&answer, 0);
    struct slice loops = cell_find((struct slice){answer.data, answer.size}, "loops");
    uint32_t count = 0;
    struct slice steps = looking_find(loops, 0, "steps");
    assert_true(msgpack_array_header(steps.data, steps.size, &count) > 0 && count > 0);
    buffer_deinit(&answer);
}

static void a_job_that_has_not_begun_has_none(void **state)
{
    struct run *x = *state;
    struct buffer answer;
    run_plan(x, "", "values:to_stdout()");
    assert_int_equal(run_open(x), 0);
    buffer_init(&answer, 100000);
    stats_pack(&x->runner.now->stats, &x->runner.now->driver, &answer);
    pack_map_from(&answer, 0);
    assert_true(msgpack_is_plain(answer.data, answer.size));
    buffer_deinit(&answer);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(figures_follow_the_records, run_begin_test, run_end_test),
        cmocka_unit_test_setup_teardown(states_have_a_size_and_partitions_a_time, run_begin_test,
                                        run_end_test),
        cmocka_unit_test_setup_teardown(a_loop_for_several_readers_has_a_step, run_begin_test,
                                        run_end_test),
        cmocka_unit_test_setup_teardown(a_job_that_has_not_begun_has_none, run_begin_test,
                                        run_end_test),
    };
    return cmocka_run_group_tests(tests, job_group_begin, job_group_end);
}
