/* Goal: msgpack-c and the code for records write the same bytes, and no request makes the library
 * allocate by a count that it only claims.
 * Method: both writers at each change of form; maps written by hand; bombs; the deepest value. */
#include <math.h>
#include <string.h>

#include "base/limits.h"
#include "base/memory.h"
#include "pipeline/data/msgpack.h"
#include "pipeline/data/pack.h"
#include "testing.h"

#define BYTES(text) ((struct slice){text, sizeof(text) - 1})

static void are_same(struct buffer *library, struct buffer *own)
{
    assert_true(own->size > 0 && slice_equal(buffer_slice(library), buffer_slice(own)));
    buffer_clear(library);
    buffer_clear(own);
}

static void both_write_the_same_numbers(void **state)
{
    (void)state;
    OWNED_BUFFER library = {.max = 100};
    OWNED_BUFFER own = {.max = 100};
    for (int power = 0; power < 64; power++) {
        for (int step = -2; step <= 2; step++) {
            double near = ldexp(1, power) + step;
            double all[] = {near, -near, near + 0.5, (double)INFINITY, (double)NAN};
            for (size_t i = 0; i < sizeof all / sizeof *all; i++) {
                pack_double(&library, all[i]);
                mill_pack_number(&own, all[i]);
                are_same(&library, &own);
            }
            pack_uint64(&library, ((uint64_t)1 << power) + (uint64_t)step);
            mill_pack_uint64(&own, ((uint64_t)1 << power) + (uint64_t)step);
            are_same(&library, &own);
        }
    }
}

static void both_write_the_same_headers(void **state)
{
    (void)state;
    static const uint32_t sizes[] = {0, 1, 15, 16, 31, 32, 255, 256, 65535, 65536};
    OWNED_BUFFER library = {.max = MIB};
    OWNED_BUFFER own = {.max = MIB};
    OWNED char *text = memory_zero(65536, 1);
    for (size_t i = 0; i < sizeof sizes / sizeof *sizes; i++) {
        pack_map(&library, sizes[i]);
        pack_array(&library, sizes[i]);
        pack_string(&library, text, sizes[i]);
        pack_boolean(&library, i % 2 == 0);
        pack_nil(&library);
        mill_pack_map(&own, sizes[i]);
        mill_pack_array(&own, sizes[i]);
        mill_pack_string(&own, text, sizes[i]);
        mill_pack_boolean(&own, i % 2 == 0);
        mill_pack_nil(&own);
        are_same(&library, &own);
    }
}

static void members_are_written_and_a_stored_value_is_copied(void **state)
{
    (void)state;
    OWNED_BUFFER b = {.max = 100};
    pack_number(&b, "n", 3.0);
    pack_text(&b, "t", "x");
    pack_slice(&b, "s", (struct slice){NULL, 0});
    pack_copy(&b, "v", BYTES("\xcd\0\1")); /* not the shortest form */
    pack_copy(&b, "z", (struct slice){NULL, 0});
    assert_true(
        slice_equal(buffer_slice(&b), BYTES("\xa1n\3\xa1t\xa1x\xa1s\xa0\xa1v\xcd\0\1\xa1z\xc0")));
}

static void a_failure_sticks(void **state)
{
    (void)state;
    OWNED_BUFFER b = {.max = 4};
    pack_name(&b, "too long");
    pack_nil(&b);
    assert_true(b.failed);
    buffer_clear(&b);
    pack_string(&b, "x", (size_t)UINT32_MAX + 2);
    assert_true(b.failed && b.size == 0);
}

static void members_are_found_by_name_and_type(void **state)
{
    (void)state;
    struct slice map = BYTES("\x88\1\2\xa1t\xa2hi\xa1s\xa0\xa1y\xc3\xa1n\xc2\xa1z\xc0"
                             "\xa1m\x81\xa1k\1\xa1t\xa2no");
    assert_true(slice_is(pack_find_text(map, "t", NULL), "hi"));
    assert_ptr_equal(pack_find_text(map, "t", NULL).data, map.data + 6);
    assert_true(slice_is(pack_find_text(map, "s", "else"), ""));
    assert_true(slice_is(pack_find_text(map, "y", "else"), "else"));
    assert_null(pack_find_text(map, "other", NULL).data);
    assert_true(pack_is_true(map, "y"));
    assert_false(pack_is_true(map, "n") || pack_is_true(map, "t") || pack_is_true(map, "other"));
    assert_true(pack_has(map, "z") && pack_has(map, "m"));
    assert_false(pack_has(map, "k") || pack_has(map, ""));
    assert_true(pack_find_number(map, "t", 7) == 7);
}

static double number_in(struct slice value)
{
    OWNED_BUFFER b = {.max = 100};
    pack_map(&b, 1);
    pack_copy(&b, "n", value);
    return pack_find_number(buffer_slice(&b), "n", 7);
}

static void numbers_are_read_exactly_or_not_at_all(void **state)
{
    (void)state;
    assert_true(number_in(BYTES("\xd1\0\5")) == 5);
    assert_true(number_in(BYTES("\xff")) == -1);
    assert_true(number_in(BYTES("\xca\x3f\0\0\0")) == 0.5);
    assert_true(number_in(BYTES("\xcb\x3f\xe0\0\0\0\0\0\0")) == 0.5);
    assert_true(number_in(BYTES("\xcf\0\x20\0\0\0\0\0\0")) == 0x1p53);
    assert_true(number_in(BYTES("\xcf\0\x20\0\0\0\0\0\1")) == 7);
    assert_true(number_in(BYTES("\xd3\xff\xe0\0\0\0\0\0\0")) == -0x1p53);
    assert_true(number_in(BYTES("\xd3\xff\xdf\xff\xff\xff\xff\xff\xff")) == 7);
    assert_true(pack_read_uint64(BYTES("\xcf\xff\xff\xff\xff\xff\xff\xff\xff")) == UINT64_MAX);
    assert_int_equal(pack_read_uint64(BYTES("\xff")), 0);
    assert_int_equal(pack_read_uint64(BYTES("\xa1x")), 0);
}

/* Unscanned, the nested counts would make the library ask for 3 TB. */
static void what_is_no_map_has_no_members(void **state)
{
    (void)state;
    OWNED_BUFFER bomb = {.max = KIB};
    pack_map(&bomb, 1);
    pack_name(&bomb, "n");
    for (int i = 0; i < 31; i++) {
        pack_array(&bomb, UINT32_MAX);
    }
    assert_false(pack_has(buffer_slice(&bomb), "n"));
    assert_false(pack_has((struct slice){NULL, 0}, "n"));
    assert_false(pack_has(BYTES("\x92\xa1n\1"), "n"));
    assert_false(pack_has(BYTES("\x82\xa1n\1"), "n"));
}

/* Beyond its depth, the library reports a failed allocation, which would end the job. */
static void the_library_reads_as_deep_as_the_scan(void **state)
{
    (void)state;
    for (int depth = LIMIT_VALUE_DEPTH_MAX - 1; depth <= LIMIT_VALUE_DEPTH_MAX + 1; depth++) {
        OWNED_BUFFER b = {.max = KIB};
        pack_map(&b, 1);
        pack_name(&b, "n");
        for (int level = 2; level <= depth; level++) {
            pack_array(&b, level < depth);
        }
        assert_int_equal(pack_has(buffer_slice(&b), "n"), depth <= LIMIT_VALUE_DEPTH_MAX);
    }
}

static void add_members(struct buffer *b, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        pack_name(b, "name");
        pack_array(b, 1);
        pack_double(b, i);
    }
}

static void a_header_put_in_afterwards_is_the_same(void **state)
{
    static const uint32_t counts[] = {0, 1, 7, 8, 15, 16, 65535, 65536};
    (void)state;
    for (size_t i = 0; i < sizeof counts / sizeof *counts; i++) {
        OWNED_BUFFER first = {.max = SIZE_MAX / 2};
        OWNED_BUFFER afterwards = {.max = SIZE_MAX / 2};
        pack_array(&first, 2 * counts[i]);
        add_members(&first, counts[i]);
        pack_map(&first, counts[i]);
        add_members(&first, counts[i]);

        add_members(&afterwards, counts[i]);
        pack_array_from(&afterwards, 0);
        size_t begin = afterwards.size;
        add_members(&afterwards, counts[i]);
        pack_map_from(&afterwards, begin);
        assert_false(afterwards.failed);
        assert_true(slice_equal(buffer_slice(&first), buffer_slice(&afterwards)));
    }
}

static void no_room_for_the_header_fails_the_buffer(void **state)
{
    OWNED_BUFFER b = {.max = 1};
    (void)state;
    pack_nil(&b);
    pack_array_from(&b, 0);
    assert_true(b.failed);
}

static void a_cut_value_fails_the_buffer(void **state)
{
    OWNED_BUFFER b = {.max = 100};
    (void)state;
    pack_array(&b, 2);
    pack_nil(&b);
    pack_array_from(&b, 0);
    assert_true(b.failed);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(both_write_the_same_numbers),
        cmocka_unit_test(both_write_the_same_headers),
        cmocka_unit_test(members_are_written_and_a_stored_value_is_copied),
        cmocka_unit_test(a_failure_sticks),
        cmocka_unit_test(members_are_found_by_name_and_type),
        cmocka_unit_test(numbers_are_read_exactly_or_not_at_all),
        cmocka_unit_test(what_is_no_map_has_no_members),
        cmocka_unit_test(the_library_reads_as_deep_as_the_scan),
        cmocka_unit_test(a_header_put_in_afterwards_is_the_same),
        cmocka_unit_test(no_room_for_the_header_fails_the_buffer),
        cmocka_unit_test(a_cut_value_fails_the_buffer),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
