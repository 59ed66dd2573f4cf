/* Goal: an instance does not wait for a group that will never take it. Method: a mock cluster. */
#include "cluster/group.h"
#include "cluster_world.h"

static void a_session_that_the_brokers_refuse_is_explained(void **state)
{
    struct cluster_world *w = *state;
    struct group g;
    assert_int_equal(group_open(&g, &w->share, &w->error), 0);
    kafka_world_fail(w->kafka, JOIN_GROUP, RD_KAFKA_RESP_ERR_INVALID_SESSION_TIMEOUT);
    group_join(&g);
    while (group_poll(&g, 100, &w->error) == 0) {
        assert_int_equal(g.state, GROUP_OUTSIDE);
    }
    assert_non_null(strstr(w->error.message, "group.min.session.timeout.ms"));
    group_close(&g);
}

static void a_session_may_be_longer_than_the_library_expects(void **state)
{
    struct cluster_world *w = *state;
    struct group g;
    w->settings[1].number = 600000;
    assert_int_equal(group_open(&g, &w->share, &w->error), 0);
    group_close(&g);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        CLUSTER_TEST(a_session_that_the_brokers_refuse_is_explained),
        CLUSTER_TEST(a_session_may_be_longer_than_the_library_expects),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
