/* Goal: a text is read by the form that a script gives, as strptime() does it; a form that cannot
 * give a date is refused. Method: times by chance, as strftime() writes them; examples. */
#include <string.h>
#include <time.h>

#include "base/memory.h"
#include "pipeline/data/time/time_format.h"
#include "testing.h"

#pragma GCC diagnostic ignored "-Wformat-nonliteral" /* strftime() */

static bool read(const char *format, const char *text, int64_t *time_s)
{
    struct civil found;
    struct time_zone utc = {NULL};
    int64_t ms = 0;
    char *exact = exact_copy(text, strlen(text));
    bool is_read = time_format_read(format, (struct slice){exact, strlen(text)}, &found) &&
                   civil_to_ms(&found, utc, &ms);
    memory_free(exact);
    *time_s = ms / 1000;
    return is_read;
}

static void times_of_strftime_are_read_back(void **state)
{
    (void)state;
    static const char *const formats[] = {
        "%d/%m/%Y %H:%M:%S",   "%m/%d/%Y %I:%M:%S %p", "%y%m%d%H%M%S",       "%a %b %e %H:%M:%S %Y",
        "%d. %B %Y, %H.%M.%S", "%Y-%m-%dT%H:%M:%S%z",  "%d%%%m%%%Y %H-%M-%S"};
    struct chance c = {23};
    for (uint32_t i = 0; i < rounds(50000); i++) {
        time_t t = (time_t)(chance_next(&c) % 3124223999u); /* 2068, for years of two digits */
        size_t format = chance_below(&c, sizeof formats / sizeof *formats);
        struct tm tm;
        char text[100];
        int64_t time_s = 0;
        assert_non_null(gmtime_r(&t, &tm));
        assert_true(strftime(text, sizeof text, formats[format], &tm) > 0);
        if (!read(formats[format], text, &time_s) || time_s != (int64_t)t) {
            fail_msg("%s: %lld, not %lld", text, (long long)time_s, (long long)t);
        }
    }
}

static void other_texts_are_refused(void **state)
{
    (void)state;
    static const char *const texts[] = {"",          "13/05/2024 ", "13/05",      "13-05-2024",
                                        "a/05/2024", "13/05/24",    "13/05/2024x"};
    int64_t time_s = 0;
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        assert_false(read("%d/%m/%Y", texts[i], &time_s));
    }
    assert_false(read("%d/%m/%Y %I %p", "13/05/2024 13 PM", &time_s));
    assert_false(read("%d/%m/%Y %z", "13/05/2024 +2", &time_s));
    assert_false(read("%d/%m/%Y %S.%f", "13/05/2024 10.", &time_s));
}

static void a_format_gives_a_date(void **state)
{
    (void)state;
    assert_true(time_format_is_good("%d/%m/%Y"));
    assert_true(time_format_is_good("%e %b %y at %H:%M"));
    assert_true(time_format_is_good("%Y%m"));
    assert_false(time_format_is_good("%Y-%m %H"));
    assert_false(time_format_is_good("%H:%M"));
    assert_false(time_format_is_good("%d/%m"));
    assert_false(time_format_is_good("%d/%m/%Y %Q"));
    assert_false(time_format_is_good("%d/%m/%Y %"));
    assert_false(time_format_is_good(""));
    assert_int_equal(time_format_order("%d/%m/%Y"), DATE_DAY_FIRST);
    assert_int_equal(time_format_order("%m/%d/%Y"), DATE_MONTH_FIRST);
    assert_int_equal(time_format_order("%d %b %Y"), DATE_ORDER_OPEN);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(times_of_strftime_are_read_back),
        cmocka_unit_test(other_texts_are_refused),
        cmocka_unit_test(a_format_gives_a_date),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
