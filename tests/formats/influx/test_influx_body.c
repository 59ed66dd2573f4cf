/* Goal: each point of a body is logged with nanoseconds, and a wrong line costs only itself.
 * Method: one body with each kind of line. */
#include "formats/influx/influx_body.h"
#include "pipeline/source/received/received_message.h"
#include "testing.h"

static void points_get_nanoseconds(void **state)
{
    (void)state;
    static const char body[] =
        "a f=1 -2\r\n\n# \"\nb f=\"x\ny\"\nwrong\nc f=1 9223372036854776\nd f=t 3";
    static const char *const wanted[] = {"a f=1 -2000", "b f=\"x\ny\" 7000", "wrong",
                                         "c f=1 9223372036854776", "d f=t 3000"};
    OWNED_BUFFER messages = {.max = 1000};
    assert_int_equal(influx_body_split((struct slice){body, strlen(body)}, 1000, 7999, &messages),
                     0);
    struct slice rest = buffer_slice(&messages);
    for (size_t i = 0; i < sizeof wanted / sizeof *wanted; i++) {
        struct message m;
        assert_true(received_message_next(&rest, &m) && slice_is(m.value, wanted[i]));
        assert_int_equal(m.fault != NULL, i == 2 || i == 3);
    }
    assert_int_equal(rest.size, 0);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(points_get_nanoseconds)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
