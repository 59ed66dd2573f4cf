/* Goal: a float is read with its fewest digits, and is written back bit for bit; times keep their
 * nanoseconds. Method: floats across all exponents, and readings with few digits. */
#include <math.h>

#include "formats/protobuf/protobuf_scalar.h"
#include "testing.h"

static double widened(uint32_t bits)
{
    static const struct pb_field field = {.kind = PB_FLOAT};
    struct pb_value back;
    struct mill_cell cell = pb_scalar_cell(&field, (struct pb_value){bits, ""});
    assert_null(pb_scalar_of_cell(&field, cell, NULL, &back));
    assert_int_equal(back.bits, bits);
    return cell.num;
}

static void floats_keep_their_bits_and_gain_no_digits(void **state)
{
    (void)state;
    for (uint32_t bits = 0; bits < 0x7f800000; bits += 65521) {
        assert_true(widened(bits) == -widened(bits | 0x80000000));
    }
    widened(0x7f7fffff); /* the largest: its shortest text is larger still */
    widened(0x15ae43fd); /* 7.038531e-26, as a double, rounds to the next float */
    for (int n = 1; n < 1000000; n += 37) {
        uint32_t bits = 0;
        double reading = n / pow(10, n % 9);
        memcpy(&bits, &(float){(float)reading}, sizeof bits);
        assert_true(widened(bits) == reading);
    }
}

static const char *time_is(enum pb_form form, const char *json, int64_t seconds, int32_t nanos)
{
    struct pb_time time;
    const char *needed = pb_time_of_json(form, (struct slice){json, strlen(json)}, NULL, &time);
    assert_true(needed != NULL || (time.seconds == seconds && time.nanos == nanos));
    return needed;
}

static void times_keep_nanoseconds_and_their_range(void **state)
{
    (void)state;
    assert_null(time_is(PB_AS_TIMESTAMP, "1714550400123.456789", 1714550400, 123456789));
    assert_null(
        time_is(PB_AS_TIMESTAMP, "\"2024-05-01T10:00:00.1234567+02:00\"", 1714550400, 123456700));
    assert_null(time_is(PB_AS_TIMESTAMP, "-1.5e3", -2, 500000000));
    assert_null(time_is(PB_AS_DURATION, "-1500.0000006", -1, -500000001));
    assert_non_null(time_is(PB_AS_TIMESTAMP, "253402300800000", 0, 0));
    assert_non_null(time_is(PB_AS_DURATION, "\"2024-05-01\"", 0, 0));
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(floats_keep_their_bits_and_gain_no_digits),
        cmocka_unit_test(times_keep_nanoseconds_and_their_range),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
