/* Goal: a shard is ready only when the instance that has it has claimed it. Method: a status by
 * hand, since the mock lists no groups; tests/kafka/test_cluster.py takes a real one. */
#include "cluster/cluster_status.h"
#include "testing.h"

static void a_shard_is_ready_when_its_owner_has_claimed_it(void **state)
{
    (void)state;
    struct member members[] = {{(char[]){"a"}, 0x1}, {(char[]){"b"}, 0x6}};
    const struct cluster_status c = {.members = {members, 2}, .claims = {"a", "a", "", "b"}};
    assert_string_equal(cluster_status_state(&c, 0), "ready");
    assert_string_equal(cluster_status_owner(&c, 1), "b");
    assert_string_equal(cluster_status_state(&c, 1), "restoring");
    assert_string_equal(cluster_status_state(&c, 2), "restoring");
    assert_string_equal(cluster_status_state(&c, 3), "unassigned");
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_shard_is_ready_when_its_owner_has_claimed_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
