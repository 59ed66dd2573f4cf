/* Goal: the path of a position orders the records that come from one record, and changes nothing
 * else. Method: all numbers around the borders of the codes, on paths of each length. */
#include "pipeline/flow/position.h"
#include "testing.h"

static const uint32_t numbers[] = {0, 1, 2, 15, 16, 17, 1023, 1024, 1025, (1 << 20) - 1};
static const struct input_position root = {1, 2,
                                           3ull << POSITION_LOW_BITS | POSITION_EMPTY_PATH | 5};

static struct input_position child_of(struct input_position p, uint32_t number)
{
    position_descend(&p, number);
    assert_int_equal(p.offset >> POSITION_LOW_BITS, 3);
    assert_int_equal(p.offset & POSITION_SHARD_MASK, 5);
    return p;
}

static void all_that_comes_from_an_element_is_before_the_next_element(void **state)
{
    (void)state;
    for (size_t i = 1; i < sizeof numbers / sizeof *numbers; i++) {
        struct input_position last = child_of(child_of(root, numbers[i - 1]), UINT32_MAX);
        struct input_position first = child_of(child_of(root, numbers[i]), 0);
        assert_true(position_compare(&last, &first) < 0);
    }
}

static void a_path_that_fills_up_never_turns_the_order_round(void **state)
{
    (void)state;
    struct input_position p = root;
    for (uint32_t depth = 0; depth < POSITION_LOW_BITS; depth++) {
        for (size_t i = 1; i < sizeof numbers / sizeof *numbers; i++) {
            struct input_position a = child_of(p, numbers[i - 1]);
            struct input_position b = child_of(p, numbers[i]);
            assert_true(position_compare(&a, &b) <= 0);
        }
        p = child_of(p, 0);
    }
}

static void pairs_go_by_the_time_of_the_partner_and_then_by_its_place(void **state)
{
    (void)state;
    const struct input_position first = {.partition = 1}, second = {.partition = 2};
    for (size_t i = 1; i < sizeof numbers / sizeof *numbers; i++) {
        struct input_position older = root, newer = root, tie = root, next = root;
        position_pair(&older, &second, numbers[i], 1023);
        position_pair(&newer, &first, numbers[i - 1], 1023);
        position_pair(&tie, &second, numbers[i - 1], 1022);
        position_pair(&next, &second, numbers[i - 1], 1023);
        assert_true(position_compare(&tie, &next) < 0);
        assert_true(position_compare(&older, &newer) < 0);
        assert_true(position_compare(&newer, &tie) < 0);
    }
}

static void pairs_with_partners_of_two_topics_are_not_equal(void **state)
{
    (void)state;
    const struct input_position first = {.partition = 1 << POSITION_GROUP_SHIFT | 3};
    const struct input_position second = {.partition = 2 << POSITION_GROUP_SHIFT | 3};
    struct input_position a = root, b = root;
    position_pair(&a, &first, 5, 0);
    position_pair(&b, &second, 5, 0);
    assert_true(position_compare(&a, &b) < 0);
}

static void offsets_ascend_in_a_block_of_any_size(void **state)
{
    (void)state;
    const struct input_position first = {1, position_block_at(7), 0};
    for (uint64_t offset = 1; offset < 1ull << 38; offset *= 2) {
        struct input_position before = position_in_block(&first, offset - 1);
        struct input_position at = position_in_block(&first, offset);
        struct input_position next_block = {1, position_block_at(7 + offset + 1), 0};
        assert_true(position_compare(&before, &at) < 0 && position_compare(&at, &next_block) < 0);
    }
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(all_that_comes_from_an_element_is_before_the_next_element),
        cmocka_unit_test(a_path_that_fills_up_never_turns_the_order_round),
        cmocka_unit_test(pairs_go_by_the_time_of_the_partner_and_then_by_its_place),
        cmocka_unit_test(pairs_with_partners_of_two_topics_are_not_equal),
        cmocka_unit_test(offsets_ascend_in_a_block_of_any_size),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
