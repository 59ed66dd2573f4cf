/* Goal: every layout of a key is traced to its shard, and removed with it. Method: one key of each
 * layout for the first and the last key group of each shard. */
#include "cluster/shard_keys.h"
#include "pipeline/flow/share.h"
#include "testing.h"

#define KEYS_OF_SHARD 14

static void put(struct store_batch *b, enum store_family family, char *key, uint16_t group)
{
    struct slice all = {key, STORE_LIST_KEY_BYTES};
    bytes_put_u16(key + all.size - 2, group);
    assert_int_equal(shard_keys_shard(family, all), shard_of_group(group));
    store_batch_put(b, family, all, all);
}

static void put_all(struct store_batch *b, uint16_t number, uint16_t group)
{
    char keys[7][STORE_LIST_KEY_BYTES] = {{0}};
    store_part_header(keys[0], number, 99, group);
    store_state_header(keys[1], number, group);
    store_migration_key(keys[2], number, shard_of_group(group));
    store_idle_header(keys[3], number, shard_of_group(group), 5);
    store_deadline_header(keys[4], number, group, 5);
    store_state_header(keys[5], number, (uint16_t)(STORE_COUNTS_GROUP + shard_of_group(group)));
    store_list_key(keys[6], number, shard_of_group(group), 5, 99, 0);
    for (int i = 0; i < 7; i++) {
        put(b, i == 0 ? STORE_PARTS : STORE_STATE, keys[i], group);
    }
}

static void count(struct store *s, enum store_family family, int counts[][SHARD_COUNT])
{
    struct slice key = {"", 0};
    struct slice value;
    OWNED_ITERATOR *i = store_iterate(s, family, key, key);
    while (store_next(i, &key, &value, NULL) == 1) {
        counts[shard_keys_operator(key)][shard_keys_shard(family, key)]++;
    }
}

static void a_shard_is_removed_whole_and_alone(void **state)
{
    (void)state;
    struct store *s = store_create_memory();
    OWNED_BATCH *batch = store_batch_create();
    for (uint32_t i = 0; i < 3 * SHARD_COUNT; i++) {
        put_all(batch, (uint16_t)(i % 3), first_group_of_shard(i / 3));
        put_all(batch, (uint16_t)(i % 3), (uint16_t)(first_group_of_shard(i / 3 + 1) - 1));
    }
    assert_int_equal(store_write(s, batch, true, NULL), 0);
    uint32_t removed = 1 << 0 | 1 << 6 | 1 << 15;
    FOR_EACH_SHARD (shard, removed) {
        assert_int_equal(shard_keys_remove(s, 1, shard, NULL), 0);
    }
    int counts[3][SHARD_COUNT] = {{0}};
    count(s, STORE_STATE, counts);
    count(s, STORE_PARTS, counts);
    for (uint32_t i = 0; i < 3 * SHARD_COUNT; i++) {
        bool is_removed = i % 3 == 1 && shards_have(removed, i / 3);
        assert_int_equal(counts[i % 3][i / 3], is_removed ? 0 : KEYS_OF_SHARD);
    }
    store_close(s);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_shard_is_removed_whole_and_alone),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
