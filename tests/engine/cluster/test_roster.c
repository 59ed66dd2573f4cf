/* Goal: a roster tells a new state from a lost one and from one that is left over. Method: lineages
 * by hand. */
#include "cluster/roster.h"
#include "cluster_world.h"

static int check_roster(struct cluster_world *w, uint32_t lineage)
{
    w->assignment.logs->items[1].replicas[2].lineage = lineage;
    return roster_check(w->assignment.logs, w->store, 2, &w->error);
}

static void a_state_without_a_roster_must_be_empty(void **state)
{
    struct cluster_world *w = *state;
    assert_int_equal(check_roster(w, 0), 0);
    assert_int_equal(w->assignment.logs->outdated, 1 << 2);
    assert_int_equal(check_roster(w, 5), MILL_EREFUSED);
    assert_non_null(strstr(w->error.message, "c-changelog has a state that the cluster does not"));
}

/* Epoch 3 has written offset 10 of lineage 5, and the store has it. */
static struct replica *commit(struct cluster_world *w, int64_t removal_ms)
{
    OWNED_BATCH *batch = store_batch_create();
    struct changelogs *logs = w->assignment.logs;
    struct replica *r = &logs->items[1].replicas[2];
    logs->items[0].replicas[2].lineage = r->lineage = 5;
    r->tip = (struct replica_tip){r->last = 10, removal_ms};
    roster_put(logs, 2, batch);
    roster_put_epoch(logs, 2, &(struct epoch_last){.number = 3}, batch);
    roster_put_tips(logs, 2, batch);
    assert_int_equal(store_write(w->store, batch, true, NULL), 0);
    return r;
}

static bool is_current(struct cluster_world *w, uint32_t log)
{
    struct roster r;
    assert_int_equal(roster_read(w->assignment.logs, w->store, 2, &r, NULL), 0);
    return roster_is_current(&r, w->assignment.logs, log, 2);
}

static void a_state_without_its_tip_is_old_and_shows_a_lost_tail(void **state)
{
    struct cluster_world *w = *state;
    struct replica *r = commit(w, 0);
    assert_true(is_current(w, 1));
    r->last = 9;
    r->aim.offset = r->whole.offset = 50; /* aborted messages have come since */
    assert_false(is_current(w, 1));
    assert_int_equal(check_roster(w, 5), MILL_EREFUSED);
    assert_non_null(strstr(w->error.message, "c-changelog has lost its last messages"));
}

static void only_an_old_removal_may_be_gone(void **state)
{
    struct cluster_world *w = *state;
    struct replica *r = commit(w, 1000);
    r->last = 9;
    r->aim = (struct replica_end){12, 2000};
    assert_int_equal(check_roster(w, 5), MILL_EREFUSED);
    r->aim.time_ms = 100000000;
    assert_int_equal(check_roster(w, 5), 0);
    r->aim.offset = 10;
    assert_int_equal(check_roster(w, 5), MILL_EREFUSED);
}

static void reading_past_a_lost_removal_makes_no_copy_current(void **state)
{
    struct cluster_world *w = *state;
    struct replica *r = commit(w, 1000);
    r->last = 5;
    r->aim = r->whole = (struct replica_end){50, 2000};
    assert_false(is_current(w, 1));
    r->aim.time_ms = 100000000;
    assert_false(is_current(w, 1));
    r->whole = r->aim;
    assert_true(is_current(w, 1));
}

static void notes_are_current_only_by_a_stamp(void **state)
{
    struct cluster_world *w = *state;
    commit(w, 0);
    assert_true(is_current(w, 0));
    w->assignment.logs->stamps[2].epoch = 0;
    assert_false(is_current(w, 0));
    w->assignment.logs->stamps[2].epoch = 4;
    assert_false(is_current(w, 0));
    assert_int_equal(check_roster(w, 5), MILL_EREFUSED);
    assert_non_null(strstr(w->error.message, "c-shards has lost its last messages"));
}

static void a_listed_state_must_have_its_lineage(void **state)
{
    struct cluster_world *w = *state;
    commit(w, 0);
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
        CLUSTER_TEST(a_state_without_its_tip_is_old_and_shows_a_lost_tail),
        CLUSTER_TEST(only_an_old_removal_may_be_gone),
        CLUSTER_TEST(reading_past_a_lost_removal_makes_no_copy_current),
        CLUSTER_TEST(notes_are_current_only_by_a_stamp),
        CLUSTER_TEST(a_listed_state_must_have_its_lineage),
        CLUSTER_TEST(a_shard_that_has_begun_must_have_a_roster),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
