/* Goal: a position comes back as it was, and one that is cut off is refused. Method: the largest.
 */
#include "connectors/postgres/follow/position.h"
#include "pipeline/source/received/received_record.h"
#include "testing.h"

static void the_largest_position_fits_into_a_bookmark(void **state)
{
    (void)state;
    static struct pg_position given;
    static struct pg_position found;
    OWNED_BUFFER bytes = {.max = RECEIVED_NOTE_BYTES_MAX};
    memset(&given, 0xfe, sizeof given);
    given.table_count = LIMIT_FOLLOWED_TABLES_MAX;
    pg_position_encode(&given, &bytes);
    assert_true(pg_position_decode(buffer_slice(&bytes), &found));
    assert_memory_equal(&given, &found, sizeof given);
    for (size_t size = 1; size < bytes.size; size += 97) {
        assert_false(pg_position_decode((struct slice){bytes.data, size}, &found));
    }
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_largest_position_fits_into_a_bookmark),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
