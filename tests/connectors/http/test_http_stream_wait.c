/* Goal: the waits are those that Twitter asks for. Method: a hundred failures of each kind. */
#include "connectors/http/http_stream_wait.h"
#include "testing.h"

static void expect(int status, int64_t first, int64_t third, int64_t last)
{
    struct http_stream_waits b = {0};
    struct http_stream_waits jittered = {0};
    int64_t waits[100];
    for (int i = 0; i < 100; i++) {
        waits[i] = http_stream_wait_next(&b, status, status == 200 ? 50 : 90000, 0);
        int64_t longer = http_stream_wait_next(&jittered, status, 50, UINT32_MAX);
        assert_in_range(longer, waits[i] < last ? waits[i] + 1 : last, last);
    }
    assert_int_equal(waits[0], first);
    assert_int_equal(waits[2], third);
    assert_int_equal(waits[99], last);
    assert_int_equal(http_stream_wait_next(&b, 200, 90000, 0), 0);
    assert_int_equal(http_stream_wait_next(&b, status, 50, 0), first);
    assert_int_equal(http_stream_wait_min_ms(status), first);
}

static void waits_grow_until_a_stream_has_lasted(void **state)
{
    (void)state;
    expect(0, 250, 750, 16000);
    expect(200, 250, 750, 16000);
    expect(503, 5000, 20000, 320000);
    expect(420, 60000, 240000, 960000);
    expect(429, 60000, 240000, 960000);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(waits_grow_until_a_stream_has_lasted),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
