/* Goal: what one store has sent comes into another, under that store's number for the state.
 * Method: a mock cluster. */
#include "cluster/follower.h"
#include "cluster/group.h"
#include "cluster_world.h"

static void send_changes(struct cluster_world *w)
{
    OWNED_BATCH *batch = store_batch_create();
    store_batch_put(batch, STORE_STATE, SLICE("\x80\7\0\0empty"), SLICE(""));
    store_batch_put(batch, STORE_STATE, SLICE("\0\7\0\0gone"), SLICE("v"));
    store_batch_remove(batch, STORE_STATE, SLICE("\0\7\0\0gone"));
    store_batch_put(batch, STORE_STATE, SLICE("\0\7\1\0next"), SLICE("v"));
    cluster_world_connect(w);
    assert_int_equal(assignment_begin(&w->assignment, 1, &w->error), 0);
    assert_int_equal(assignment_send(&w->assignment, batch, &w->error), 0);
    w->assignment.logs->outdated = 1;
    assert_int_equal(assignment_send_notes(&w->assignment, &(struct epoch_record){.number = 1},
                                           batch, &w->error),
                     0);
    assert_int_equal(kafka_producer_end(w->assignment.producer, &w->error), KAFKA_DONE);
}

static void store_ahead(struct cluster_world *w, struct replica *r, uint32_t lineage)
{
    OWNED_BATCH *batch = store_batch_create();
    *r = (struct replica){.operator_number = 2, .lineage = lineage, .last = 50, .is_changed = true};
    store_batch_put(batch, STORE_STATE, SLICE("\0\2\0\0stale"), SLICE("v"));
    replica_save(r, batch);
    assert_int_equal(store_write(w->store, batch, true, NULL), 0);
}

/* @param other  is added to the changelog's lineage, for that of the store */
static void follow_from_ahead(struct cluster_world *w, uint32_t other)
{
    struct replica *r = w->assignment.logs->items[1].replicas;
    struct group g;
    assert_int_equal(group_open(&g, &w->share, &w->error), 0);
    struct follower f;
    send_changes(w);
    store_ahead(w, r, r->lineage + other);
    assert_int_equal(follower_open(&f, &w->share, w->store, g.admin, &w->error), 0);
    assert_int_equal(follower_start(&f, w->assignment.logs, 1, &w->error), 0);
    while (follower_behind(&f) > 0) {
        assert_int_equal(follower_read(&f, &w->error), 0);
    }
    follower_close(&f);
    group_close(&g);
}

static void a_shard_that_is_ahead_stays(void **state)
{
    struct cluster_world *w = *state;
    follow_from_ahead(w, 0);
    assert_true(store_has(w->store, SLICE("\0\2\0\0stale")));
    assert_non_null(w->assignment.logs->items[1].replicas[0].flaw);
}

static void a_shard_of_another_lineage_is_rebuilt(void **state)
{
    struct cluster_world *w = *state;
    follow_from_ahead(w, 7);
    assert_true(store_has(w->store, SLICE("\x80\2\0\0empty")));
    assert_false(store_has(w->store, SLICE("\0\2\0\0gone")));
    assert_false(store_has(w->store, SLICE("\0\2\0\0stale")));
    assert_false(store_has(w->store, SLICE("\0\7\1\0next")));
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        CLUSTER_TEST(a_shard_that_is_ahead_stays),
        CLUSTER_TEST(a_shard_of_another_lineage_is_rebuilt),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
