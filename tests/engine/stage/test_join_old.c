/* Goal: what older programs stored of a join's key is read as records with their ends. Method: such
 * states as msgpack, of both kinds of joins, and others that are none. tests/e2e/test_joins.py
 * opens a store of such a program. */
#include <string.h>

#include "base/ffi.h"
#include "data/msgpack.h"
#include "stage/join_old.h"
#include "testing.h"

/* Call join_old_read of a state with 1 record a side. @param x  of the left one */
static int read_state(bool is_by_time, double x, uint32_t sides, struct join_head *h,
                      struct arena *arena)
{
    const struct setting settings[] = {
        {.name = "is_by_time", .type = SETTING_FLAG, .number = is_by_time},
        {.name = "within_ms", .type = SETTING_NUMBER, .number = 10},
    };
    struct graph_stage stage = {.settings = {settings, 2}};
    struct stage_chunk c = {.stage = &stage};
    char head[JOIN_OLD_HEAD_BYTES] = {0};
    OWNED_BUFFER b = {.max = 1000};
    bytes_put_u64(head + 8, 77);
    assert_int_equal(buffer_append(&b, head, sizeof head), 0);
    mill_pack_array(&b, sides);
    for (uint32_t side = 0; side < sides; side++) {
        mill_pack_array(&b, 1);
        mill_pack_array(&b, 4);
        mill_pack_number(&b, 5 + side);
        mill_pack_string(&b, "{\"a\":1}", 7);
        if (side == 0 && is_by_time) {
            mill_pack_number(&b, x);
        } else {
            mill_pack_boolean(&b, x > 0);
        }
        mill_pack_boolean(&b, side == 0);
    }
    return join_old_read(&c, buffer_slice(&b), h, arena, NULL);
}

static void next(struct join_head *h, size_t *at, struct join_record *r)
{
    assert_int_equal(join_record_next(h->loose, at, r, NULL), 1);
}

static void records_have_the_ends_that_they_had(void **state)
{
    (void)state;
    for (int is_by_time = 0; is_by_time < 2; is_by_time++) {
        struct arena arena;
        struct join_head h = {.part_count = 0};
        struct join_record r;
        size_t at = 0;
        arena_init(&arena);
        assert_int_equal(read_state(is_by_time, 40, 2, &h, &arena), 0);
        assert_int_equal(h.indexed_ms, 77);
        next(&h, &at, &r);
        assert_true(r.side == 0 && r.time_ms == 5 && r.until_ms == (is_by_time ? 40 : 16));
        assert_int_equal(r.is_matched, !is_by_time);
        assert_true(slice_is(msgpack_record(r.value), "{\"a\":1}"));
        next(&h, &at, &r);
        assert_true(r.side == 1 && r.time_ms == 6 && r.until_ms == (is_by_time ? 7 : 17));
        assert_null(msgpack_record(r.value).data); /* a string of the script */
        assert_int_equal(at, h.loose.size);
        arena_deinit(&arena);
    }
}

static void another_value_is_damaged(void **state)
{
    (void)state;
    struct arena arena;
    struct join_head h = {.part_count = 0};
    arena_init(&arena);
    assert_int_equal(read_state(false, 0, 1, &h, &arena), MILL_ECORRUPT);
    arena_deinit(&arena);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(records_have_the_ends_that_they_had),
        cmocka_unit_test(another_value_is_damaged),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
