/* Goal: only a whole message gives rows. Method: change each byte, and cut at each. */
#include "cluster/forward/row_message.h"
#include "testing.h"

static const struct row_message samples[] = {
    {.row_count = 2, .script = 3, .is_keyed = true, .rows = {"\0\0\0\1a\0\0\0\0", 9}},
    {.row_count = 2, .time_ms = 5, .form = {"- txt ", 6}, .rows = {"a\n\n", 3}},
};

static void damage_is_noticed(void **state)
{
    (void)state;
    OWNED_BUFFER bytes = {.max = SIZE_MAX};
    for (size_t i = 0; i < sizeof samples / sizeof *samples; i++) {
        struct row_message m;
        row_message_encode(&samples[i], &bytes);
        for (size_t at = 0; at < bytes.size; at++) {
            struct slice cut = {bytes.data, at};
            bytes.data[at] ^= 1;
            assert_int_not_equal(row_message_decode(buffer_slice(&bytes), &m), ROW_MESSAGE_GOOD);
            bytes.data[at] ^= 1;
            assert_int_not_equal(row_message_decode(cut, &m), ROW_MESSAGE_GOOD);
        }
        assert_int_equal(row_message_decode(buffer_slice(&bytes), &m), ROW_MESSAGE_GOOD);
        assert_true(slice_equal(m.rows, samples[i].rows));
    }
}

static void the_count_of_rows_must_be_right(void **state)
{
    (void)state;
    OWNED_BUFFER bytes = {.max = SIZE_MAX};
    for (uint32_t i = 0; i < 4; i++) {
        struct row_message m = samples[i % 2];
        m.row_count = i < 2 ? 1 : 3;
        row_message_encode(&m, &bytes);
        assert_int_equal(row_message_decode(buffer_slice(&bytes), &m), ROW_MESSAGE_DAMAGED);
    }
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(damage_is_noticed),
        cmocka_unit_test(the_count_of_rows_must_be_right),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
