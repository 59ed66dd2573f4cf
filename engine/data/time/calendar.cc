#include "data/time/calendar.h"

#include <cctz/civil_time.h>

#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wpedantic" /* structs without a name, which C has */
extern "C" {
#include "base/ffi.h"
}
#pragma GCC diagnostic pop

namespace
{

constexpr int64_t day_s = 86400;
constexpr int64_t day_ms = 1000 * day_s;
constexpr int64_t first_monday = 4; /* 1970-01-05 */

int64_t divide_down(int64_t value, int64_t by)
{
    return value / by - (value % by < 0 ? 1 : 0);
}

/* Periods are numbered from that on which 1970-01-05, or January 1970, begins. */
int64_t number_of_day(enum calendar_unit unit, int64_t day)
{
    return unit == CALENDAR_DAY ? day
           : unit == CALENDAR_WEEK
               ? divide_down(day - first_monday, 7)
               : cctz::civil_month(cctz::civil_day() + day) - cctz::civil_month();
}

int64_t first_day(enum calendar_unit unit, int64_t number)
{
    return unit == CALENDAR_DAY ? number
           : unit == CALENDAR_WEEK
               ? number * 7 + first_monday
               : cctz::civil_day(cctz::civil_month() + number) - cctz::civil_day();
}

/* When the clocks first show a period's first day, or a later one. */
int64_t begin_ms(const struct calendar *c, int64_t number)
{
    return 1000 * time_zone_from_local(c->zone, first_day(c->unit, number) * day_s);
}

/* The number of the period that a time is in. @param end_ms  out: when the next one begins */
int64_t find(const struct calendar *c, int64_t time_ms, int64_t *end_ms)
{
    int64_t local_s = time_zone_to_local(c->zone, divide_down(time_ms, 1000));
    int64_t number = number_of_day(c->unit, divide_down(local_s, day_s));
    for (;; number++) { /* clocks that go back over midnight show the day before again */
        *end_ms = begin_ms(c, number + 1);
        if (*end_ms > time_ms) {
            return number;
        }
    }
}

int64_t place_of(enum calendar_unit unit, int64_t number)
{
    return (number + 1) * calendar_length_ms(unit); /* 1970 began in 1969 west of Greenwich */
}

} /* namespace */

int64_t calendar_length_ms(enum calendar_unit unit)
{
    return unit == CALENDAR_DAY ? day_ms : unit == CALENDAR_WEEK ? 7 * day_ms : 30 * day_ms;
}

int64_t calendar_place(const struct calendar *c, int64_t time_ms)
{
    int64_t end_ms = 0;
    return place_of(c->unit, find(c, time_ms, &end_ms));
}

int64_t calendar_begin(const struct calendar *c, int64_t place_ms)
{
    return begin_ms(c, divide_down(place_ms, calendar_length_ms(c->unit)) - 1);
}

void mill_calendar_find(const struct calendar *shared, double time_ms, struct mill_period *p)
{
    int64_t end_ms = 0;
    int64_t number = find(shared, static_cast<int64_t>(time_ms), &end_ms);
    p->place_ms = static_cast<double>(place_of(shared->unit, number));
    p->from_ms = static_cast<double>(begin_ms(shared, number));
    p->to_ms = static_cast<double>(end_ms);
}
