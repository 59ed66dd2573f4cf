/* Goal: a header that is put in afterwards gives the bytes of one that is written first.
 * Method: both ways, at each size of header; a full buffer; a cut value. */
#include "pipeline/data/pack.h"
#include "runtime/control/counted.h"
#include "testing.h"

static void add_members(struct buffer *b, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        pack_name(b, "name");
        pack_array(b, 1);
        pack_double(b, i);
    }
}

static void the_bytes_are_the_same(void **state)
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
        counted_list(&afterwards, 0);
        size_t begin = afterwards.size;
        add_members(&afterwards, counts[i]);
        counted_map(&afterwards, begin);
        assert_false(afterwards.failed);
        assert_true(slice_equal(buffer_slice(&first), buffer_slice(&afterwards)));
    }
}

static void no_room_for_the_header_fails_the_buffer(void **state)
{
    OWNED_BUFFER b = {.max = 1};
    (void)state;
    pack_nil(&b);
    counted_list(&b, 0);
    assert_true(b.failed);
}

static void a_cut_value_fails_the_buffer(void **state)
{
    OWNED_BUFFER b = {.max = 100};
    (void)state;
    pack_array(&b, 2);
    pack_nil(&b);
    counted_list(&b, 0);
    assert_true(b.failed);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_bytes_are_the_same),
        cmocka_unit_test(no_room_for_the_header_fails_the_buffer),
        cmocka_unit_test(a_cut_value_fails_the_buffer),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
