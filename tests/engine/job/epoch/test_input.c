/* Goal: sources take turns, and workers get no more blocks than they can use; a source that cannot
 * be asked costs nothing but a note. Method: jobs without threads, whose blocks are handed out by
 * the test. */
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "epoch_world.h"
#include "job/epoch/input.h"
#include "testing.h"

static void open_two(struct epochs *x)
{
    epochs_plan(x, "workers = 1",
                "values:to_stdout()\njob:queue_stream({}):map(tostring):to_stdout()");
    run_queue(x->run, "[1,2,3]");
    epochs_open(x);
}

static void sources_take_turns_and_workers_have_enough(void **state)
{
    struct epochs *x = *state;
    struct input *in = &x->driver.input;
    struct epoch epoch = {.phase = EPOCH_DONE};
    struct error e;
    open_two(x);
    assert_int_equal(input_plan(in, 1000, true, &e), 0);
    assert_true(in->planned_bytes > 0 && input_is_drained(in));
    input_begin(in);
    epoch_begin(&epoch);
    assert_int_equal(input_hand_out(in, &x->driver.pool, &epoch, 1, &e), INPUT_IS_FULL);
    assert_true(in->handed_blocks == 1 && in->next_source == 1);
    assert_int_equal(input_hand_out(in, &x->driver.pool, &epoch, UINT64_MAX, &e), INPUT_IS_THROUGH);
    assert_true(in->handed_blocks == 2 && x->driver.pool.out == 2 && epoch.blocks_out == 2);
    assert_int_equal(pool_cancel(&x->driver.pool), 2);
    input_abandon(in);
    input_begin(in);
    epoch_begin(&epoch);
    assert_int_equal(input_hand_out(in, &x->driver.pool, &epoch, UINT64_MAX, &e), INPUT_IS_THROUGH);
    assert_int_equal(in->handed_blocks, 2);
}

static void a_folder_that_is_gone_is_noted(void **state)
{
    struct epochs *x = *state;
    struct input *in = &x->driver.input;
    struct error e;
    epochs_plan(x, "", "job:text_file_stream('FOLDER/in'):to_stdout()");
    x->run->options.job.mode.is_bounded = false;
    epochs_open(x);
    assert_int_equal(input_plan(in, 1000, true, &e), MILL_ENOENT);
    assert_int_equal(input_plan(in, 1000, false, &e), 0);
    assert_int_equal(in->planned_bytes, 0);
    assert_int_equal(x->job.unread.count, 1);
    assert_int_equal(x->job.unread.items[0].kind, REASON_SOURCE);
}

/* Goal: for each partition one range, from its first block to its last, whatever their order.
 * Method: blocks of several partitions, shuffled. */

static void blocks_of_a_partition_are_one_range(void **state)
{
    (void)state;
    struct range_list list = {0};
    struct range_list *l = &list;
    ranges_add(l, 1, 7, 200, 300);
    ranges_add(l, 1, 7, 100, 200);
    ranges_add(l, 1, 7, 300, 301);
    assert_int_equal(l->count, 1);
    assert_true(l->items[0].source == 1 && l->items[0].partition == 7);
    assert_true(l->items[0].from == 100 && l->items[0].to == 301);
    memory_free(l->items);
}

static void partitions_and_sources_are_told_apart(void **state)
{
    (void)state;
    struct range_list list = {0};
    struct range_list *l = &list;
    ranges_add(l, 1, 7, 0, 1);
    ranges_add(l, 2, 7, 0, 2);
    ranges_add(l, 1, 8, 0, 3);
    ranges_add(l, 1, 7, 1, 5);
    assert_int_equal(l->count, 3);
    assert_int_equal(l->items[0].to, 5);
    assert_int_equal(l->items[1].to, 2);
    memory_free(l->items);
}

/* Some thousand files, whose blocks come back a little out of order. */
static void many_partitions_have_a_range_each(void **state)
{
    (void)state;
    struct range_list list = {0};
    struct range_list *l = &list;
    for (uint64_t p = 0; p < 3000; p++) {
        ranges_add(l, 1, p, 0, 10);
        if (p >= 4) {
            ranges_add(l, 1, p - 4, 10, 20);
        }
    }
    assert_int_equal(l->count, 3000);
    for (uint64_t p = 0; p < 2996; p++) {
        assert_true(l->items[p].partition == p && l->items[p].to == 20);
    }
    memory_free(l->items);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, epochs_begin_test, epochs_end_test)

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        TEST(sources_take_turns_and_workers_have_enough),
        TEST(a_folder_that_is_gone_is_noted),
        cmocka_unit_test(blocks_of_a_partition_are_one_range),
        cmocka_unit_test(partitions_and_sources_are_told_apart),
        cmocka_unit_test(many_partitions_have_a_range_each),
    };
    return cmocka_run_group_tests(tests, job_group_begin, job_group_end);
}
