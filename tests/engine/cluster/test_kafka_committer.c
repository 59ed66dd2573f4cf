/* Goal: the store gets a change only when the brokers have committed it. Method: a mock cluster
 * that fails one request. */
#include "cluster/kafka_committer.h"
#include "cluster_world.h"

#define KEY SLICE("\0\7\0\0k")

static void expect(struct cluster_world *w, enum commit_result result)
{
    struct kafka_committer x;
    struct data_folder data = {.store = w->store};
    struct graph graph = {0};
    struct job job = {.options.committer = &x.base, .data = &data, .graph = &graph};
    struct commit c = {.job = &job, .record.number = 1};
    OWNED_BATCH *batch = store_batch_create();
    store_batch_put(batch, STORE_STATE, KEY, SLICE("v"));
    kafka_committer_init(&x, &w->share);
    x.assignment = &w->assignment;
    cluster_world_connect(w);
    assert_int_equal(x.base.write(&c, batch), result);
    assert_int_equal(store_has(w->store, KEY), result == COMMIT_DONE);
    assert_int_equal(w->assignment.is_broken, result != COMMIT_DONE);
    assert_int_equal(c.error.code, result == COMMIT_DONE ? 0 : MILL_EDOWN);
}

static void a_commit_stores_the_change_and_its_offset(void **state)
{
    struct cluster_world *w = *state;
    struct replica r = {.operator_number = STATE_NUMBER};
    expect(w, COMMIT_DONE);
    assert_int_equal(replica_load(&r, w->store, NULL), 0);
    assert_int_equal(r.last, 1);
}

static void an_old_generation_commits_nothing(void **state)
{
    struct cluster_world *w = *state;
    kafka_world_fail(w->kafka, TXN_OFFSET_COMMIT, RD_KAFKA_RESP_ERR_ILLEGAL_GENERATION);
    expect(w, COMMIT_NOT_DONE);
}

static void a_lost_answer_leaves_the_store_alone(void **state)
{
    struct cluster_world *w = *state;
    kafka_world_fail(w->kafka, END_TXN, RD_KAFKA_RESP_ERR__TRANSPORT);
    expect(w, COMMIT_UNKNOWN);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        CLUSTER_TEST(a_commit_stores_the_change_and_its_offset),
        CLUSTER_TEST(an_old_generation_commits_nothing),
        CLUSTER_TEST(a_lost_answer_leaves_the_store_alone),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
