/* Goal: each code point is written as valid UTF-8 and read again; no cut splits a character.
 * Method: all code points, against text_character; a text that is cut at every size. */
#include "base/text.h"
#include "base/unicode.h"
#include "testing.h"

static void each_code_point_comes_back(void **state)
{
    (void)state;
    for (uint32_t point = 0; point <= 0x10ffff; point = point == 0xd7ff ? 0xe000 : point + 1) {
        char bytes[4];
        size_t size = utf8_put(point, bytes);
        assert_int_equal(text_character(bytes, size), size);
        assert_int_equal(utf8_get(bytes, size), point);
    }
}

static void a_text_is_cut_between_two_characters(void **state)
{
    (void)state;
    static const size_t sizes[] = {0, 1, 1, 3, 3, 3, 6, 6, 6, 6, 10, 10};
    for (size_t max = 0; max < sizeof sizes / sizeof *sizes; max++) {
        assert_int_equal(utf8_cut(slice_of("aé東😀"), max), sizes[max]);
    }
}

static void only_a_whole_byte_order_mark_counts(void **state)
{
    (void)state;
    assert_int_equal(utf8_mark_size(slice_of(BYTE_ORDER_MARK "a")), 3);
    assert_int_equal(utf8_mark_size((struct slice){BYTE_ORDER_MARK, 2}), 0);
    assert_int_equal(utf8_mark_size((struct slice){NULL, 0}), 0);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_code_point_comes_back),
        cmocka_unit_test(a_text_is_cut_between_two_characters),
        cmocka_unit_test(only_a_whole_byte_order_mark_counts),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
