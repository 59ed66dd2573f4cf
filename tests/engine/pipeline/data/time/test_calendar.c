/* Goal: each time is in one period; a period begins when the clocks first show its first day, and
 * the next one begins where it ends. Method: the dates that localtime_r() gives around the bounds,
 * for zones with all kinds of changes. */
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/ffi.h"
#include "pipeline/data/time/calendar.h"
#include "testing.h"

static struct calendar calendar;

static void set_zone(const char *name, enum calendar_unit unit)
{
    calendar.unit = unit;
    assert_true(time_zone_load(name, &calendar.zone));
    setenv("TZ", name, 1);
    tzset();
}

static struct tm local_at(int64_t time_ms)
{
    time_t t = (time_t)(time_ms / 1000);
    struct tm local;
    assert_non_null(localtime_r(&t, &local));
    return local;
}

static bool begins_period(const struct tm *local)
{
    return calendar.unit == CALENDAR_DAY ||
           (calendar.unit == CALENDAR_WEEK && local->tm_wday == 1) ||
           (calendar.unit == CALENDAR_MONTH && local->tm_mday == 1);
}

static void check_period_of(int64_t time_ms)
{
    int64_t length = calendar_length_ms(&calendar);
    int64_t place = calendar_place(&calendar, time_ms);
    int64_t from = calendar_begin(&calendar, place);
    int64_t to = calendar_begin(&calendar, place + length);
    assert_true(place >= 0 && place % length == 0);
    assert_true(from <= time_ms && time_ms < to);
    assert_int_equal(calendar_place(&calendar, to - 1), place);
    assert_int_equal(calendar_place(&calendar, to), place + length);
    struct tm before = local_at(to - 1000);
    struct tm after = local_at(to);
    assert_true(begins_period(&after) && before.tm_mday != after.tm_mday);
}

static void periods_follow_each_other(void **state)
{
    (void)state;
    const char *zones[] = {
        "UTC",
        "Europe/Copenhagen",
        "America/Los_Angeles",
        "America/Santiago", /* a day begins at 1:00 */
        "America/St_Johns", /* a day begins, and clocks go back to the last one, up to 2011 */
    };
    struct chance c = {11};
    for (size_t r = 0; r < sizeof zones / sizeof *zones; r++) {
        for (int unit = CALENDAR_DAY; unit <= CALENDAR_MONTH; unit++) {
            set_zone(zones[r], (enum calendar_unit)unit);
            for (uint32_t i = 0; i < rounds(2000); i++) {
                check_period_of((int64_t)(40000000000 + chance_next(&c) % 253330000000000));
            }
        }
    }
}

static void a_place_does_not_depend_on_the_clocks(void **state)
{
    (void)state;
    const int64_t noon = 1718020800000; /* 2024-06-10T12:00Z */
    set_zone("UTC", CALENDAR_DAY);
    int64_t place = calendar_place(&calendar, noon);
    set_zone("Europe/Copenhagen", CALENDAR_DAY);
    assert_int_equal(calendar_place(&calendar, noon), place);
    assert_int_equal(calendar_begin(&calendar, place), noon - 14 * 3600000);
}

static void check_place_by_key(const struct calendar *shared, struct time_zone zone,
                               int64_t time_ms)
{
    struct mill_period p;
    assert_true(mill_calendar_find_in(shared, &(struct mill_time_form){.zone = zone.rules},
                                      (double)time_ms, &p));
    int64_t place = (int64_t)p.place_ms;
    int64_t from = calendar_start_of(shared, place);
    int64_t to = calendar_begin(shared, place + 1);
    assert_true(from == (int64_t)p.from_ms && to == (int64_t)p.to_ms);
    assert_true(from <= time_ms && time_ms < to && to - from <= calendar_longest_ms(shared));
    assert_true(calendar_place(shared, to - 1) <= place && place < calendar_place(shared, to));
}

static void a_place_by_key_has_its_bounds_and_ends_with_them(void **state)
{
    (void)state;
    const char *zones[] = {"Europe/Copenhagen", "America/Havana", "Australia/Lord_Howe"};
    const int64_t sizes_min[] = {1, 8, 15, 60, 480};
    struct chance c = {12};
    for (uint32_t i = 0; i < 60; i++) {
        struct time_zone zone;
        struct calendar shared = {.unit = (enum calendar_unit)(i % 4),
                                  .fraction_ms = sizes_min[i % 5] * 60000};
        assert_true(time_zone_load(zones[i % 3], &zone));
        assert_true(calendar_read(&shared, chance_next(&c) % 2 == 0
                                               ? "each key's zone"
                                               : "each key's zone from minute 7"));
        for (int64_t hour = 0; hour < 8784; hour += i % 4 == CALENDAR_FRACTION ? 1 : 23) {
            int64_t within_ms = (int64_t)(chance_next(&c) % 3600000);
            check_place_by_key(&shared, zone, 1704067200000 + hour * 3600000 + within_ms);
        }
    }
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(periods_follow_each_other),
        cmocka_unit_test(a_place_does_not_depend_on_the_clocks),
        cmocka_unit_test(a_place_by_key_has_its_bounds_and_ends_with_them),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
