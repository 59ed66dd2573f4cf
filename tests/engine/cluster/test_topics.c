/* Goal: a topic that exists is used only if it fits. Method: a mock cluster. */
#include "cluster/group.h"
#include "cluster_world.h"

static void a_topic_must_have_its_number_of_partitions(void **state)
{
    struct cluster_world *w = *state;
    struct group g;
    assert_int_equal(group_open(&g, &w->share, &w->error), 0);
    assert_int_equal(topics_create(&g.admin, &(struct topic_spec){"t", 1, 0, NULL}, &w->error), 0);
    assert_int_equal(topics_create(&g.admin, &(struct topic_spec){"t", 16, 0, NULL}, &w->error),
                     MILL_EREFUSED);
    assert_non_null(strstr(w->error.message, "must have 16 partitions, not 1"));
    group_close(&g);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        CLUSTER_TEST(a_topic_must_have_its_number_of_partitions),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
