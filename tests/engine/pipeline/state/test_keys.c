/* Goal: the keys of state are what every data directory has. Method: the bytes themselves. */
#include "pipeline/state/keys.h"
#include "testing.h"

static void the_bytes_of_keys_are_fixed(void **state)
{
    (void)state;
    char header[STATE_KEY_HEADER_BYTES];
    store_state_header(header, 0x0102, 0x0304);
    assert_memory_equal(header, "\1\2\3\4", 4);
    char deadline[DEADLINE_KEY_HEADER_BYTES];
    store_deadline_header(deadline, 0x0102, 0x0304, 0x1122334455667788);
    assert_memory_equal(deadline, "\x81\2\0\3\x11\x22\x33\x44\x55\x66\x77\x88\3\4", 14);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(the_bytes_of_keys_are_fixed)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
