/* Goal: a shard is ready only when the instance that has it has claimed it. Method: a census by
 * hand, since the mock lists no groups; tests/kafka/test_cluster.py takes a real one. */
#include "cluster/census.h"
#include "testing.h"

static void a_shard_is_ready_when_its_owner_has_claimed_it(void **state)
{
    (void)state;
    struct member members[] = {{(char[]){"a"}, 0x1}, {(char[]){"b"}, 0x6}};
    const struct census c = {.members = {members, 2}, .claims = {"a", "a", "", "b"}};
    assert_string_equal(census_state(&c, 0), "ready");
    assert_string_equal(census_owner(&c, 1), "b");
    assert_string_equal(census_state(&c, 1), "restoring");
    assert_string_equal(census_state(&c, 2), "restoring");
    assert_string_equal(census_state(&c, 3), "unassigned");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_shard_is_ready_when_its_owner_has_claimed_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
