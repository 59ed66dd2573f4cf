/* Goal: the index finds each block of a hash, newest first, seldom one that lacks it, and reuses
 * what was removed. Method: slices of one block come and go; some hashes are all equal. */
#include "pipeline/state/expiring/expiring_index.h"
#include "testing.h"

#define ENTRIES 100 /* of a block */
#define BLOCKS  200 /* at a time */

struct block {
    char count[sizeof(uint16_t)];
    char hashes[ENTRIES * sizeof(uint32_t)];
    struct expiring_directory directory;
};

/* The first hash of all blocks is the same, and so are the next two of each. */
static void make_block(struct block *b, uint64_t number)
{
    struct chance c = {number};
    bytes_put_u16(b->count, ENTRIES);
    for (size_t i = 0; i < ENTRIES; i++) {
        uint32_t hash = i == 0 ? 7 : i < 3 ? (uint32_t)number << 20 : chance_below(&c, UINT32_MAX);
        bytes_put_u32(b->hashes + i * sizeof hash, hash);
    }
    b->directory = (struct expiring_directory){.first = {number / 3, number},
                                               .counts = {b->count, sizeof b->count},
                                               .hashes = {b->hashes, sizeof b->hashes}};
}

static void blocks_come_and_go(void **state)
{
    (void)state;
    struct expiring_index x = {0};
    struct block b;
    uint32_t mistaken = 0;
    expiring_index_reset(&x, (uint64_t)BLOCKS * ENTRIES * 3 / 4, BLOCKS);
    for (uint64_t n = 1; n <= (uint64_t)10 * BLOCKS; n++) {
        make_block(&b, n);
        for (size_t at = 3 * sizeof(uint32_t); at < sizeof b.hashes; at += sizeof(uint32_t)) {
            mistaken += expiring_index_find(&x, bytes_get_u32(b.hashes + at), n).number != 0;
        }
        assert_true(expiring_index_add(&x, &b.directory));
        if (n < BLOCKS) {
            continue;
        }
        uint64_t oldest = n - BLOCKS + 1;
        make_block(&b, oldest);
        for (size_t at = 0; at < sizeof b.hashes; at += sizeof(uint32_t)) {
            struct expiring_block found =
                expiring_index_find(&x, bytes_get_u32(b.hashes + at), oldest + 1);
            assert_int_equal(found.number, oldest);
            assert_int_equal(found.part, oldest / 3);
        }
        expiring_index_remove(&x, &b.directory);
        assert_int_equal(expiring_index_find(&x, 7, oldest + 1).number, 0);
        assert_int_equal(expiring_index_find(&x, 7, UINT64_MAX).number, n);
    }
    assert_in_range(mistaken, 0, 10 * BLOCKS * ENTRIES / 1000);
    assert_int_equal(x.used_places, BLOCKS);
    assert_in_range(x.overflow_count, 1, BLOCKS);
    expiring_index_deinit(&x);
}

static void a_full_index_takes_nothing(void **state)
{
    (void)state;
    struct expiring_index x = {0};
    struct block b;
    uint64_t n = 1;
    make_block(&b, n);
    assert_false(expiring_index_add(&x, &b.directory));
    expiring_index_reset(&x, (uint64_t)10 * ENTRIES, 10);
    while (expiring_index_add(&x, &b.directory)) {
        make_block(&b, ++n);
    }
    assert_in_range(n, 14, 20);
    assert_int_equal(expiring_index_find(&x, 7, UINT64_MAX).number, n - 1);
    expiring_index_deinit(&x);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(blocks_come_and_go),
        cmocka_unit_test(a_full_index_takes_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
