/* Goal: the shards of a member are read from its assignment. Method: bytes by hand, cut everywhere.
 */
#include "cluster/members.h"
#include "testing.h"

static void only_a_whole_assignment_has_shards(void **state)
{
    (void)state;
    static const char bytes[] = "\0\0\0\0\0\1\0\1t\0\0\0\3\0\0\0\1\0\0\0\17\0\0\0\77";
    for (size_t size = 0; size < sizeof bytes; size++) {
        assert_int_equal(members_read_shards((struct slice){bytes, size}),
                         size == sizeof bytes - 1 ? 0x8002 : 0);
    }
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_a_whole_assignment_has_shards),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
