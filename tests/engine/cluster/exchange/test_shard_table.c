/* Goal: columns travel by the names of rows, and touch no other column. Method: random shard
 * tables, read by one with other rows. */
#include "cluster/exchange/shard_table.h"
#include "testing.h"

static const uint64_t sent_names[] = {10, 20, 30};
static const uint64_t known_names[] = {30, 40};

static void columns_travel_by_the_names_of_rows(void **state)
{
    (void)state;
    struct chance c = {1};
    struct shard_table from;
    struct shard_table to;
    shard_table_init(&from, sent_names, 3);
    shard_table_init(&to, known_names, 2);
    for (uint32_t i = 0; i < 1000; i++) {
        OWNED_BUFFER b = {.max = KIB};
        uint32_t shards = chance_below(&c, SHARDS_ALL + 1);
        int64_t number = i % 4 == 0 ? SHARD_TABLE_BLANK : (int64_t)chance_next(&c);
        shard_table_set(&from, i % 3, chance_below(&c, SHARDS_ALL + 1), number);
        shard_table_set(&to, 0, SHARDS_ALL, 7);
        shard_table_encode(&from, shards, &b);
        assert_true(shard_table_apply(&to, buffer_slice(&b)));
        FOR_EACH_SHARD (shard, SHARDS_ALL) {
            assert_true(to.rows[0][shard] ==
                        (shards_have(shards, shard) ? from.rows[2][shard] : 7));
        }
        assert_true(shard_table_most(&to, 1, SHARDS_ALL) == SHARD_TABLE_BLANK);
        assert_false(shard_table_apply(&to, (struct slice){b.data, b.size - 1}));
    }
    shard_table_deinit(&from);
    shard_table_deinit(&to);
}

static void raising_keeps_larger_numbers(void **state)
{
    (void)state;
    struct shard_table b;
    shard_table_init(&b, sent_names, 1);
    shard_table_set(&b, 0, 1, 9);
    shard_table_raise(&b, 0, 3, 5);
    assert_true(shard_table_least(&b, 0, 3) == 5 && shard_table_most(&b, 0, 3) == 9);
    assert_true(shard_table_least(&b, 0, 7) == SHARD_TABLE_BLANK);
    assert_true(shard_table_least(&b, 0, 0) == SHARD_TABLE_BLANK);
    shard_table_deinit(&b);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(columns_travel_by_the_names_of_rows),
        cmocka_unit_test(raising_keeps_larger_numbers),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
