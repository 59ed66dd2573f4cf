/* Goal: bytes come back from their digits, and nothing else passes for a digit.
 * Method: all bytes, against the C library. */
#include <ctype.h>

#include "base/hex.h"
#include "testing.h"

static void each_byte_comes_back_from_its_digits(void **state)
{
    (void)state;
    for (int i = 0; i <= UINT8_MAX; i++) {
        uint8_t byte = (uint8_t)i;
        char digits[2];
        assert_ptr_equal(hex_put(digits, &byte, 1), digits + 2);
        assert_int_equal(hex_byte(digits), i);
        assert_int_equal(hex_digit((char)byte) >= 0, isxdigit(i) != 0);
    }
}

static void both_digits_are_needed(void **state)
{
    (void)state;
    assert_int_equal(hex_byte("aF"), 0xaf);
    assert_int_equal(hex_byte("a"), -1);
    assert_int_equal(hex_byte(""), -1);
    assert_int_equal(hex_byte("ga"), -1);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_byte_comes_back_from_its_digits),
        cmocka_unit_test(both_digits_are_needed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
