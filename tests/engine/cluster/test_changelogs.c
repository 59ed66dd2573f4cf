/* Goal: a roster tells a new state from a lost one and from one that is left over. Method: lineages
 * by hand. */
#include "cluster_world.h"

static int check_roster(struct cluster_world *w, uint32_t lineage)
{
    w->assignment.logs->items[1].replicas[2].lineage = lineage;
    return changelogs_check_roster(w->assignment.logs, w->store, 2, &w->error);
}

static void a_state_without_a_roster_must_be_empty(void **state)
{
    struct cluster_world *w = *state;
    assert_int_equal(check_roster(w, 0), 0);
    assert_int_equal(w->assignment.logs->outdated, 1 << 2);
    assert_int_equal(check_roster(w, 5), MILL_EREFUSED);
    assert_non_null(strstr(w->error.message, "c-changelog is left from an earlier state"));
}

static void a_listed_state_must_have_its_lineage(void **state)
{
    struct cluster_world *w = *state;
    OWNED_BATCH *batch = store_batch_create();
    w->assignment.logs->items[0].replicas[2].lineage =
        w->assignment.logs->items[1].replicas[2].lineage = 5;
    changelogs_put_roster(w->assignment.logs, 2, batch);
    assert_int_equal(store_write(w->store, batch, true, NULL), 0);
    assert_int_equal(check_roster(w, 5), 0);
    assert_int_equal(w->assignment.logs->outdated, 0);
    assert_int_equal(check_roster(w, 0), MILL_EREFUSED);
    assert_non_null(strstr(w->error.message, "c-changelog was deleted"));
}

static void a_shard_that_has_begun_must_have_a_roster(void **state)
{
    struct cluster_world *w = *state;
    w->assignment.logs->begun = 1 << 2;
    assert_int_equal(check_roster(w, 0), MILL_EREFUSED);
    assert_non_null(strstr(w->error.message, "c-shards was deleted"));
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        CLUSTER_TEST(a_state_without_a_roster_must_be_empty),
        CLUSTER_TEST(a_listed_state_must_have_its_lineage),
        CLUSTER_TEST(a_shard_that_has_begun_must_have_a_roster),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
