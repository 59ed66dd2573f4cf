/* Goal: recent changes get more memory only if it pays, and stay within the budget. */
#include "pipeline/state/recent/allowance.h"
#include "testing.h"

static void recent_changes_take_their_last_memory_from_the_cache(void **state)
{
    (void)state;
    struct allowance a = {.cache_bytes = 16 * MIB, .found = 8 * MIB};
    assert_true(allowance_note_write(&a, 8 * MIB));
    allowance_end_sample(&a, GIB);
    assert_int_equal(allowance_of_recent(&a), 48 * MIB);
    allowance_note_merge(&a, 8 * MIB, MIB);
    assert_int_equal(allowance_of_recent(&a), 92 * MIB);
    assert_int_equal(allowance_of_cache(&a, 80 * MIB), 16 * MIB);
    assert_int_equal(allowance_of_cache(&a, 90 * MIB), 6 * MIB);
    assert_int_equal(allowance_of_cache(&a, GIB), 4 * MIB);
}

static void a_load_of_rows_gets_memory_until_it_has_reached_the_tables(void **state)
{
    (void)state;
    struct allowance a = {.has_rows = true};
    for (uint64_t table_bytes = 0; table_bytes <= MIB; table_bytes += MIB) {
        assert_true(allowance_note_write(&a, 8 * MIB));
        allowance_end_sample(&a, table_bytes);
        assert_int_equal(allowance_is_large(&a), table_bytes == 0);
    }
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(recent_changes_take_their_last_memory_from_the_cache),
        cmocka_unit_test(a_load_of_rows_gets_memory_until_it_has_reached_the_tables),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
