/* Goal: positions move only with a commit, and come back from the store as they were. Method: a few
 * partitions, and every cut of their record. */
#include "base/limits.h"
#include "pipeline/source/kafka/positions.h"
#include "testing.h"

#define OWNED_POSITIONS __attribute__((cleanup(positions_deinit))) struct positions

static const struct slice topic = {"clicks", 6};
static const struct kafka_position start = {5, 0, 0};
static const struct kafka_position later = {9, 8, 77};

static void only_a_commit_ends_the_right_to_skip(void **state)
{
    (void)state;
    OWNED_POSITIONS all = {0};
    struct kafka_partition *p = positions_add(&all, topic, 3, start);
    p->may_skip = p->is_at_end = true;
    p->handed = later;
    positions_rewind(&all);
    positions_commit(&all);
    assert_true(p->committed.next == 5 && p->may_skip && !p->is_at_end);
    p->handed = later;
    assert_true(positions_moved_shards(&all));
    positions_commit(&all);
    assert_true(p->committed.next == 9 && !p->may_skip && !positions_moved_shards(&all));
}

static void the_record_comes_back_whole_or_is_refused(void **state)
{
    (void)state;
    OWNED_POSITIONS all = {0};
    OWNED_POSITIONS back = {0};
    OWNED_BUFFER b = {.max = 100};
    positions_add(&all, topic, 3, start)->handed = later;
    assert_int_equal(positions_encode(&all, SHARDS_ALL, &b), 0);
    for (size_t size = 1; size < b.size; size++) {
        assert_int_equal(positions_decode(&back, (struct slice){b.data, size}, NULL),
                         MILL_ECORRUPT);
    }
    assert_int_equal(positions_decode(&back, buffer_slice(&b), NULL), 0);
    assert_true(position_equals(&positions_find(&back, topic, 3)->committed, &later));
    assert_null(positions_find(&back, topic, 2));
}

static void hand_offsets(struct kafka_partition *p, uint64_t from, uint32_t count)
{
    const struct messages m = {.entries = &(struct message_entry){.offset = from}, .count = count};
    positions_hand(p, &m, (struct kafka_position){from + count, from + count, 1});
}

static void the_history_begins_again_with_another_topic(void **state)
{
    (void)state;
    OWNED_POSITIONS all = {0};
    struct kafka_partition *p = positions_add(&all, topic, 3, start);
    hand_offsets(p, 6, 9);
    positions_rewind(&all);
    hand_offsets(p, 7, 2);
    hand_offsets(p, 10, 3);
    positions_commit(&all);
    assert_true(p->history.first == 7 && p->history.count == 5 && p->history.lost == 0);
    hand_offsets(p, 0, 20);
    positions_commit(&all);
    assert_true(p->history.first == 0 && p->history.count == 20 && p->history.lost == 5);
}

static void their_number_has_a_limit(void **state)
{
    (void)state;
    OWNED_POSITIONS all = {0};
    for (int32_t i = 0; i < LIMIT_KAFKA_PARTITIONS_MAX; i++) {
        assert_non_null(positions_add(&all, topic, i, start));
    }
    assert_null(positions_add(&all, topic, LIMIT_KAFKA_PARTITIONS_MAX, start));
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_a_commit_ends_the_right_to_skip),
        cmocka_unit_test(the_record_comes_back_whole_or_is_refused),
        cmocka_unit_test(the_history_begins_again_with_another_topic),
        cmocka_unit_test(their_number_has_a_limit),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
