/* Goal: a shuffle of the stage's own is merged with the workers'. Method: small shuffles. */
#include <string.h>

#include "base/hash.h"
#include "pipeline/stage/shard.h"
#include "testing.h"

struct range {
    uint32_t from;
    uint32_t to;
};

static int expect_numbers(void *context, struct merge *m, struct error *e)
{
    const struct range *numbers = context;
    const struct shuffle_entry *entry;
    for (uint32_t i = numbers->from; i < numbers->to; i++) {
        assert_int_equal(merge_next(m, &entry, e), 1);
        assert_true(entry->cell.num == i);
    }
    return merge_next(m, &entry, e);
}

static void a_shuffle_of_its_own_is_merged_too(void **state)
{
    (void)state;
    struct mill_shuffle shuffles[3];
    struct mill_shuffle *const workers[] = {&shuffles[0], &shuffles[1]};
    struct slice key = {"\x20k", 2};
    for (uint32_t i = 0; i < 3; i++) {
        struct mill_cell cell = {.kind = MILL_NUMBER, .len = 1, .num = i};
        shuffle_init(&shuffles[i], "/no/such/folder", MIB);
        assert_int_equal(shuffle_add(&shuffles[i], key, &cell, 0), 0);
    }
    struct stage_task task = {.shard = shard_of_group(key_group_of(hash_key(key.data, key.size))),
                              .shuffles = workers,
                              .worker_count = 2};
    for (uint32_t wanted = 2; wanted <= 3; wanted++) {
        struct range numbers = {0, wanted};
        struct mill_shuffle *own = wanted == 3 ? &shuffles[2] : NULL;
        assert_int_equal(shard_read(&task, own, expect_numbers, &numbers, NULL), 0);
    }
    assert_int_equal(
        shard_read_own(&task, &shuffles[2], expect_numbers, &(struct range){2, 3}, NULL), 0);
    for (uint32_t i = 0; i < 3; i++) {
        shuffle_deinit(&shuffles[i]);
    }
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_shuffle_of_its_own_is_merged_too),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
