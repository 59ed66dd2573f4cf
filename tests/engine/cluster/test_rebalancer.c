/* Goal: the coordinator hears why there is no assignment, and may ask again. Method: a mock cluster
 * with a wrong topic. */
#include <semaphore.h>

#include "cluster/rebalancer.h"
#include "cluster_world.h"

static void ring(void *rung)
{
    sem_post(rung);
}

static void each_request_gets_its_refusal(void **state)
{
    struct cluster_world *w = *state;
    struct rebalancer *k = NULL;
    struct assignment *assignment = NULL;
    sem_t rung;
    sem_init(&rung, 0, 0);
    w->share.repartition = "t";
    assert_int_equal(
        rebalancer_open(&k, &w->share, w->store, (struct source_wakeup){ring, &rung}, &w->error),
        0);
    for (int i = 0; i < 2; i++) {
        assert_false(rebalancer_must_reassign(k));
        rebalancer_ask(k, cluster_world_logs());
        sem_wait(&rung);
        assert_int_equal(rebalancer_take(k, &assignment, &w->error), MILL_EREFUSED);
        assert_non_null(strstr(w->error.message, "cluster c: the topic t must have 16"));
    }
    *w->share.is_stopped = true;
    rebalancer_close(k);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        CLUSTER_TEST(each_request_gets_its_refusal),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
