/* Goal: people see the records of a key in two lists.
 * Method: heads with loose records. That parts are read, too, is shown by e2e_joins.py,
 * with a store. */
#include <string.h>

#include "base/ffi.h"
#include "operators/joins/join_kept.h"
#include "operators/joins/join_show.h"
#include "testing.h"

static void shows(struct slice value, const char *text, size_t size)
{
    struct buffer into;
    buffer_init(&into, 1000);
    join_show(value, 10, &into);
    assert_false(into.failed);
    assert_int_equal(into.size, size);
    assert_memory_equal(into.data, text, size);
    buffer_deinit(&into);
}

static void records_stand_on_their_sides(void **state)
{
    (void)state;
    const struct join_record records[] = {
        {.time_ms = 1, .until_ms = 12, .value = {"\x05", 1}, .side = 1, .is_matched = true},
        {.time_ms = 2, .until_ms = 9, .value = {"\x06", 1}, .side = 0}, /* gone */
        {.time_ms = 3, .until_ms = 12, .value = {"\xc7\x02\x01{}", 5}, .side = 0},
    };
    struct buffer b;
    buffer_init(&b, 1000);
    for (size_t i = 0; i < 3; i++) {
        assert_int_equal(join_record_add(&b, &records[i]), 0);
    }
    static const char shown[] = "\x92\x91\x94\x03\xa2{}\xc2\xc3\x91\x94\x01\x05\xc3\xc2";
    shows(buffer_slice(&b), shown, sizeof shown - 1);
    /* cut short */
    struct buffer into;
    buffer_init(&into, 1000);
    join_show((struct slice){b.data, b.size - 1}, 10, &into);
    assert_true(into.failed);
    buffer_deinit(&into);
    buffer_deinit(&b);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(records_stand_on_their_sides),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
