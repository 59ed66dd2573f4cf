/* Goal: a long wait is logged soon, and then seldom. Method: times that the test gives. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "runtime/control/waiting.h"
#include "testing.h"

static char logged[400];

static void keep_line(void *context, enum log_level level, const char *line)
{
    size_t size = strlen(logged);
    (void)context;
    (void)level;
    (void)snprintf(logged + size, sizeof logged - size, "%s\n", line);
}

static void a_wait_is_logged_after_three_seconds_on_a_change_and_twice_a_minute(void **state)
{
    (void)state;
    unsetenv("TIDEMILL_WAIT_NOTICE_MS");
    log_to(keep_line, NULL, LOG_INFO);
    struct waiting w = waiting_begin(7000000);
    for (int64_t ms = 0; ms < 60000; ms += 200) {
        waiting_say(&w, ms < 1000 ? "a" : ms < 10000 ? "b" : "c", 7000000 + ms * 1000);
    }
    log_to(NULL, NULL, LOG_INFO);
    assert_string_equal(logged, "waiting for b (3 s so far)\n"
                                "waiting for c (10 s so far)\n"
                                "waiting for c (40 s so far)\n");
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_wait_is_logged_after_three_seconds_on_a_change_and_twice_a_minute)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
