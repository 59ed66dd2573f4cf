/* Goal: a shard goes on only from a mark that fits its partition. Method: a table of marks around
 * the partition's offsets. */
#include "cluster/forward/shard_mark.h"
#include "testing.h"

#define WRITER 7
#define ID     (UINT64_C(5) << 32 | 0xabc) /* of five offsets */

static void a_mark_is_good_while_the_topic_has_what_follows_it(void **state)
{
    (void)state;
    static const struct {
        struct mark mark;
        struct offset_range range;
        enum mark_verdict verdict;
    } cases[] = {
        {{0}, {0, 9}, MARK_UNUSED},
        {{0}, {1, 9}, MARK_MISSING},
        {{8, 3, MARK_ALL_ROWS, .id = ID}, {0, 9}, MARK_FOREIGN},
        {{WRITER, 0, MARK_ALL_ROWS, .id = 0}, {1, 9}, MARK_GOOD},
        {{WRITER, 0, MARK_ALL_ROWS, .id = 0}, {2, 9}, MARK_BEHIND},
        {{WRITER, 9, MARK_ALL_ROWS, .id = ID}, {8, 9}, MARK_GOOD},
        {{WRITER, 9, MARK_ALL_ROWS, .id = ID}, {9, 9}, MARK_BEHIND},
        {{WRITER, 9, MARK_ALL_ROWS, .id = ID}, {0, 8}, MARK_DIVERGED},
        {{WRITER, 9, 0, .id = ID}, {4, 9}, MARK_GOOD},
        {{WRITER, 9, 0, .id = ID}, {5, 9}, MARK_BEHIND},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct mark anew = shard_mark_at(WRITER, cases[i].range);
        assert_int_equal(shard_mark_judge(&cases[i].mark, WRITER, false, cases[i].range),
                         cases[i].verdict);
        assert_int_equal(shard_mark_judge(&anew, WRITER, false, cases[i].range), MARK_GOOD);
    }
}

static void a_target_that_is_restored_to_its_former_owner_has_lost_rows(void **state)
{
    (void)state;
    struct mark former = {8, 3, MARK_ALL_ROWS, .id = ID};
    struct offset_range unused = {0, 9};
    struct offset_range used = {1, 9};
    assert_int_equal(shard_mark_judge(&former, WRITER, true, unused), MARK_UNUSED);
    assert_int_equal(shard_mark_judge(&former, WRITER, true, used), MARK_MISSING);
}

static void a_mark_names_one_message(void **state)
{
    (void)state;
    struct mark m = {WRITER, 9, MARK_ALL_ROWS, .id = shard_mark_id(5, 0xabc)};
    assert_true(shard_mark_names(&m, 8, 0xabc));
    assert_false(shard_mark_names(&m, 9, 0xabc));
    assert_false(shard_mark_names(&m, 8, 0xabd));
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_mark_is_good_while_the_topic_has_what_follows_it),
        cmocka_unit_test(a_target_that_is_restored_to_its_former_owner_has_lost_rows),
        cmocka_unit_test(a_mark_names_one_message),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
