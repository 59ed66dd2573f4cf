/* Goal: the next owner of a shard goes on after the last one's epoch. Method: a mock cluster. */
#include "cluster_world.h"

static void the_epoch_moves_with_the_shards_that_it_changed(void **state)
{
    struct cluster_world *w = *state;
    struct epoch_record epoch = {.number = 90, .time_ms = 2000, .clock_ms = 2100};
    OWNED_BATCH *batch = store_batch_create();
    store_batch_put(batch, STORE_STATE, SLICE("\0\7\1\0k"), SLICE("v"));
    cluster_world_connect(w);
    assert_int_equal(assignment_begin(&w->assignment, 1, &w->error), 0);
    assert_int_equal(assignment_send(&w->assignment, batch, &w->error), 0);
    assert_int_equal(assignment_send_notes(&w->assignment, &epoch, batch, &w->error), 0);
    assert_int_equal(kafka_producer_flush(w->assignment.producer, &w->error), 0);
    assert_int_equal(w->assignment.logs->items[1].replicas[1].last, 1);
    assert_int_equal(store_write(w->store, batch, true, NULL), 0);

    struct epoch_last last[SHARD_COUNT] = {0};
    assert_int_equal(
        assignment_read_epochs(&(struct assignment){.shards = 1, .logs = w->assignment.logs},
                               w->store, last, NULL),
        0);
    assert_true(last[0].number == 0 && last[1].number == 0);
    assert_int_equal(assignment_read_epochs(&w->assignment, w->store, last, NULL), 0);
    assert_true(last[1].number == 90 && last[1].time_ms == 2000 && last[1].clock_ms == 2100);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        CLUSTER_TEST(the_epoch_moves_with_the_shards_that_it_changed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
