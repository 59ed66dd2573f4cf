/* Goal: entries come back as they were packed, equal keys merge in the order of their arrival, and
 * damage is found. Method: random entries; every prefix of a run. */
#include "base/hash.h"
#include "pipeline/data/cell.h"
#include "pipeline/flow/merge.h"
#include "testing.h"

static const char bytes[400] = "some bytes for keys and for values";

static struct shuffle_entry random_entry(struct chance *c)
{
    struct shuffle_entry entry = {
        .key = bytes + 5,
        .key_size = 1 + chance_below(c, 300),
        .key_group = first_group_of_shard(9),
        .input = (uint16_t)chance_next(c),
        .order = chance_next(c),
        .origin = chance_below(c, 200),
        .cell = cell_bytes(MILL_PACKED, (struct slice){bytes, chance_below(c, 300)}),
    };
    if (chance_below(c, 2) == 0) {
        entry.position.partition = chance_next(c) | 1;
        entry.position.block = chance_next(c);
        entry.position.offset = chance_next(c);
    }
    if (chance_below(c, 2) == 0) {
        entry.cell = cell_number((double)chance_next(c) / 7);
        entry.cell.len = (uint32_t)chance_next(c);
        entry.cell.kind = (uint16_t[]){MILL_NUMBER, MILL_INT64, MILL_UINT64}[chance_below(c, 3)];
    }
    return entry;
}

static void entries_come_back(void **state)
{
    (void)state;
    struct chance writing = {1};
    struct chance reading = {1};
    OWNED_BUFFER b = {.max = SIZE_MAX};
    struct shuffle_entry entry;
    for (uint32_t i = 0; i < 1000; i++) {
        entry = random_entry(&writing);
        packed_run_add(&b, &entry, PACKED_TIMES | PACKED_POSITION);
    }
    struct packed_run run = {9, buffer_slice(&b)};
    for (uint32_t i = 0; i < 1000; i++) {
        struct shuffle_entry wanted = random_entry(&reading);
        assert_int_equal(packed_run_next(&run, &entry, NULL), 1);
        assert_int_equal(shuffle_compare(&entry, &wanted), 0);
        assert_true(cell_equals(&entry.cell, &wanted.cell) && entry.cell.len == wanted.cell.len);
    }
    assert_int_equal(packed_run_next(&run, &entry, NULL), 0);
}

static void a_time_travels_as_earlier_versions_sent_it(void **state)
{
    (void)state;
    static const char wanted[] = "\x93\xcd\x01\x02\x01\xd5\x01{}";
    static const char row[] = "....{}";
    OWNED_BUFFER b = {.max = SIZE_MAX};
    struct shuffle_entry entry = {.key = "k",
                                  .key_size = 1,
                                  .input = 1,
                                  .parsed_size = 4,
                                  .cell = cell_bytes(MILL_RECORD, slice_of(row + 4))};
    shuffle_entry_set_time(&entry, 258);
    packed_run_add(&b, &entry, 0);
    struct packed_run run = {0, buffer_slice(&b)};
    assert_int_equal(packed_run_next(&run, &entry, NULL), 1);
    assert_true(entry.cell.kind == MILL_PACKED && !entry.has_time && entry.parsed_size == 0);
    assert_true(slice_is(cell_slice(&entry.cell), wanted) && run.entries.size == 0);
}

static void a_cut_entry_or_one_of_another_shard_is_damage(void **state)
{
    (void)state;
    OWNED_BUFFER b = {.max = SIZE_MAX};
    struct shuffle_entry entry = random_entry(&(struct chance){2});
    packed_run_add(&b, &entry, PACKED_TIMES | PACKED_POSITION);
    for (size_t size = 1; size <= b.size; size++) {
        OWNED char *copy = exact_copy(b.data, size);
        struct packed_run run = {size < b.size ? 9 : 8, {copy, size}};
        assert_int_equal(packed_run_next(&run, &entry, NULL), MILL_ECORRUPT);
    }
}

static void equal_keys_merge_in_the_order_of_arrival(void **state)
{
    (void)state;
    struct buffer runs[5];
    struct mill_shuffle s;
    shuffle_init(&s, NULL, 0);
    for (uint32_t i = 0; i < 5; i++) {
        buffer_init(&runs[i], KIB);
        packed_run_add(&runs[i],
                       &(struct shuffle_entry){"a", 1, .order = 9 - i, .cell = cell_number(i),
                                               .position = {9 - i}},
                       PACKED_POSITION);
        packed_run_add(&runs[i], &(struct shuffle_entry){"b", 1, .cell = cell_number(5 + i)}, 0);
        shuffle_add_packed(&s, (struct packed_run){0, buffer_slice(&runs[i])});
    }
    struct merge m;
    const struct shuffle_entry *entry = NULL;
    assert_int_equal(merge_open(&m, &(struct mill_shuffle *){&s}, 1, 0, NULL), 0);
    for (uint32_t i = 0; i < 10; i++) {
        assert_true(merge_next(&m, &entry, NULL) == 1 && entry->cell.num == i);
    }
    assert_int_equal(merge_next(&m, &entry, NULL), 0);
    merge_close(&m);
    shuffle_deinit(&s);
    for (uint32_t i = 0; i < 5; i++) {
        buffer_deinit(&runs[i]);
    }
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(entries_come_back),
        cmocka_unit_test(a_time_travels_as_earlier_versions_sent_it),
        cmocka_unit_test(a_cut_entry_or_one_of_another_shard_is_damage),
        cmocka_unit_test(equal_keys_merge_in_the_order_of_arrival),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
