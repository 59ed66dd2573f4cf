/* Goal: what a join keeps comes back as it was, and damaged bytes are refused. Method: a head with
 * parts and records, whole and cut anywhere. */
#include <math.h>
#include <string.h>

#include "base/ffi.h"
#include "base/memory.h"
#include "operators/joins/join_kept.h"
#include "testing.h"

static const struct join_record records[] = {
    {.time_ms = 1.5, .until_ms = 12, .value = {"\x01", 1}, .side = 0, .is_matched = true},
    {.time_ms = 2, .until_ms = (double)INFINITY, .value = {"\xa3xyz", 4}, .side = 1},
};

static void write_header(struct buffer *b)
{
    struct join_part parts[2];
    struct join_header h = {.parts = parts, .indexed_ms = 7, .closed_ms = -1, .part_count = 2};
    h.parts[0] =
        (struct join_part){.number = 3, .size = 100, .count = 5, .lonely_ms = (double)INFINITY};
    h.parts[1] = (struct join_part){.number = 8,
                                    .piece = 6,
                                    .side = 1,
                                    .least_ms = 1,
                                    .last_ms = 2,
                                    .count = 1,
                                    .from_ms = 4,
                                    .to_ms = 5};
    buffer_init(b, 1000);
    assert_int_equal(join_header_add(b, &h), 0);
    assert_int_equal(join_record_add(b, &records[0]), 0);
    assert_int_equal(join_record_add(b, &records[1]), 0);
}

static void a_head_comes_back_with_its_records(void **state)
{
    (void)state;
    struct buffer b;
    OWNED_JOIN_HEADER h = {0};
    struct join_record r;
    size_t at = 0;
    write_header(&b);
    assert_int_equal(join_header_read(buffer_slice(&b), &h, NULL), 0);
    assert_true(h.indexed_ms == 7 && h.closed_ms == -1 && h.part_count == 2);
    assert_true(h.parts[0].number == 3 && h.parts[0].size == 100 && isinf(h.parts[0].lonely_ms));
    assert_true(h.parts[1].side == 1 && h.parts[1].least_ms == 1 && h.parts[1].last_ms == 2);
    assert_true(h.parts[1].from_ms == 4 && h.parts[1].to_ms == 5 && h.parts[1].piece == 6);
    for (size_t i = 0; i < 2; i++) {
        assert_int_equal(join_record_next(h.loose, &at, &r, NULL), 1);
        assert_true(r.time_ms == records[i].time_ms && r.until_ms == records[i].until_ms);
        assert_true(r.side == records[i].side && r.is_matched == records[i].is_matched);
        assert_true(slice_equal(r.value, records[i].value));
    }
    assert_int_equal(join_record_next(h.loose, &at, &r, NULL), 0);
    buffer_deinit(&b);
}

static int read_all(struct slice bytes)
{
    OWNED_JOIN_HEADER h = {0};
    struct join_record r;
    size_t at = 0;
    int rc = join_header_read(bytes, &h, NULL);
    rc = rc == 0 ? 1 : rc;
    while (rc == 1) {
        rc = join_record_next(h.loose, &at, &r, NULL);
    }
    return rc;
}

static void what_is_cut_is_damaged(void **state)
{
    (void)state;
    struct buffer b;
    write_header(&b);
    uint32_t good = 0;
    for (size_t size = 0; size <= b.size; size++) {
        char *copy = exact_copy(b.data, size);
        int rc = read_all((struct slice){copy, size});
        good += rc == 0 ? 1 : 0;
        assert_true(rc == 0 || rc == MILL_ECORRUPT);
        memory_free(copy);
    }
    assert_int_equal(good, 3); /* with 0, 1 and 2 records */
    buffer_deinit(&b);
}

static void a_head_of_another_form_is_damaged(void **state)
{
    (void)state;
    const char bytes[26] = {1, [8] = 77};
    OWNED_JOIN_HEADER h = {0};
    assert_int_equal(join_header_read((struct slice){bytes, sizeof bytes}, &h, NULL),
                     MILL_ECORRUPT);
}

static void a_part_of_the_released_form_may_have_any_time(void **state)
{
    (void)state;
    const char bytes[26 + 2 * 41] = {2, [17] = 2, [26 + 41] = 1, [26 + 41 + 8] = 9};
    OWNED_JOIN_HEADER h = {0};
    assert_int_equal(join_header_read((struct slice){bytes, sizeof bytes}, &h, NULL), 0);
    assert_true(h.part_count == 2 && h.loose.size == 0);
    assert_true(h.parts[1].side == 1 && h.parts[1].number == 9);
    assert_true(h.parts[1].from_ms < -1e300 && h.parts[1].to_ms > 1e300);
}

static void a_shuffled_value_has_its_times(void **state)
{
    (void)state;
    struct buffer b;
    double time_ms = 0;
    double until_ms = 0;
    buffer_init(&b, 100);
    mill_join_begin(&b, 1.25, (double)INFINITY);
    mill_pack_number(&b, 7);
    struct slice value = join_times_take(buffer_slice(&b), &time_ms, &until_ms);
    assert_true(time_ms == 1.25 && isinf(until_ms));
    assert_true(value.size == 1 && value.data[0] == 7);
    buffer_deinit(&b);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_head_comes_back_with_its_records),
        cmocka_unit_test(what_is_cut_is_damaged),
        cmocka_unit_test(a_head_of_another_form_is_damaged),
        cmocka_unit_test(a_part_of_the_released_form_may_have_any_time),
        cmocka_unit_test(a_shuffled_value_has_its_times),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
