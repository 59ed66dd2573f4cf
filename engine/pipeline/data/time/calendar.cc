#include "pipeline/data/time/calendar.h"

#include <algorithm>
#include <cctz/civil_time.h>
#include <cstdlib>
#include <string>

#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wpedantic" /* structs without a name, which C has */
extern "C" {
#include "base/ffi.h"
}
#pragma GCC diagnostic pop

namespace
{

constexpr int64_t minute_ms = 60000;
constexpr int64_t day_s = 86400;
constexpr int64_t day_ms = 1000 * day_s;
constexpr int64_t spare_ms = day_ms / 12;
constexpr int64_t first_monday = 4; /* 1970-01-05 */

int64_t divide_down(int64_t value, int64_t by)
{
    return value / by - (value % by < 0 ? 1 : 0);
}

/* Period 0 is the day 1970-01-01, the week of 1970-01-05, or January 1970. */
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

int64_t day_begin_ms(const struct calendar *c, int64_t day)
{
    return 1000 * time_zone_from_local(c->zone, day * day_s + c->starts_at_s);
}

int64_t places_of_day(const struct calendar *c)
{
    return (day_ms + spare_ms) / c->fraction_ms;
}

/* @param index  in its day */
int64_t fraction_begin_ms(const struct calendar *c, int64_t day, int64_t index)
{
    int64_t from_ms = day_begin_ms(c, day);
    int64_t length_ms = day_begin_ms(c, day + 1) - from_ms;
    int64_t after_ms = index * c->fraction_ms;
    if (length_ms % c->fraction_ms == 0 && length_ms <= day_ms + spare_ms) {
        return from_ms + std::min(after_ms, length_ms);
    }
    int64_t local_s = day * day_s + c->starts_at_s + std::min(after_ms, day_ms) / 1000;
    int64_t time_s = time_zone_from_local(c->zone, local_s);
    bool is_shown = after_ms < day_ms && time_zone_to_local(c->zone, time_s) == local_s;
    return 1000 * time_s + (is_shown ? after_ms % 1000 : 0);
}

/* Returns when the clocks first show the beginning of a period, or a later time. */
int64_t begin_ms(const struct calendar *c, int64_t number)
{
    if (c->unit != CALENDAR_FRACTION) {
        return day_begin_ms(c, first_day(c->unit, number));
    }
    int64_t day = divide_down(number, places_of_day(c));
    return fraction_begin_ms(c, day, number - day * places_of_day(c));
}

/* Returns the number of the last period of a day that has begun by `time_ms`. */
int64_t find_fraction(const struct calendar *c, int64_t day, int64_t time_ms)
{
    int64_t low = 0;
    int64_t high = places_of_day(c);
    int64_t likely = std::min((time_ms - day_begin_ms(c, day)) / c->fraction_ms, high - 1);
    for (int64_t tries = 0; high - low > 1; tries++) {
        int64_t index =
            tries < 2 ? std::clamp(likely + tries, low + 1, high - 1) : (low + high) / 2;
        (fraction_begin_ms(c, day, index) <= time_ms ? low : high) = index;
    }
    return day * places_of_day(c) + low;
}

/* Returns the number of a time's period. @param end_ms  out: when the next period begins */
int64_t find(const struct calendar *c, int64_t time_ms, int64_t *end_ms)
{
    enum calendar_unit unit = c->unit == CALENDAR_FRACTION ? CALENDAR_DAY : c->unit;
    int64_t local_s = time_zone_to_local(c->zone, divide_down(time_ms, 1000));
    int64_t number = number_of_day(unit, divide_down(local_s - c->starts_at_s, day_s));
    while (day_begin_ms(c, first_day(unit, number + 1)) <= time_ms) {
        number++; /* clocks that go back over midnight show the day before again */
    }
    number = c->unit == CALENDAR_FRACTION ? find_fraction(c, number, time_ms) : number;
    *end_ms = begin_ms(c, number + 1);
    return number;
}

/* 1970 began in 1969 west of Greenwich, so the scale begins earlier. */
int64_t places_before(const struct calendar *c)
{
    return (c->starts_at_s > 0 ? 2 : 1) * (c->unit == CALENDAR_FRACTION ? places_of_day(c) : 1);
}

int64_t usual_length_ms(const struct calendar *c)
{
    return c->unit == CALENDAR_FRACTION ? c->fraction_ms
           : c->unit == CALENDAR_DAY    ? day_ms
           : c->unit == CALENDAR_WEEK   ? 7 * day_ms
                                        : 30 * day_ms;
}

int64_t place_of(const struct calendar *c, int64_t number)
{
    return (number + places_before(c)) * calendar_length_ms(c);
}

} /* namespace */

bool calendar_read(struct calendar *c, const char *text)
{
    static const std::string from = " from minute ";
    std::string name = text;
    size_t at = name.find(from);
    c->starts_at_s = 0;
    if (at != std::string::npos) {
        c->starts_at_s =
            60 * std::clamp(std::strtol(text + at + from.size(), nullptr, 10), 0L, 28L * 24 * 60);
        name.resize(at);
    }
    c->is_by_key = name == "each key's zone";
    c->zone = {nullptr};
    return c->is_by_key || time_zone_load(name.c_str(), &c->zone);
}

int64_t calendar_length_ms(const struct calendar *c)
{
    return c->is_by_key ? 1 : usual_length_ms(c);
}

int64_t calendar_longest_ms(const struct calendar *c)
{
    /* Clocks change by a multiple of half an hour. */
    bool is_even = 30 * minute_ms % usual_length_ms(c) == 0;
    return usual_length_ms(c) + (c->unit == CALENDAR_MONTH ? day_ms : 0) + (is_even ? 0 : spare_ms);
}

int64_t calendar_place(const struct calendar *c, int64_t time_ms)
{
    if (c->is_by_key) {
        return divide_down(time_ms, minute_ms) * minute_ms;
    }
    int64_t end_ms = 0;
    return place_of(c, find(c, time_ms, &end_ms));
}

int64_t calendar_begin(const struct calendar *c, int64_t place_ms)
{
    if (c->is_by_key) {
        return divide_down(place_ms + minute_ms - 1, minute_ms) * minute_ms;
    }
    return begin_ms(c, divide_down(place_ms, calendar_length_ms(c)) - places_before(c));
}

int64_t calendar_start_of(const struct calendar *c, int64_t place_ms)
{
    int64_t time_ms = calendar_begin(c, place_ms);
    return c->is_by_key ? time_ms - (time_ms - place_ms) * minute_ms : time_ms;
}

int64_t calendar_place_between(int64_t from_ms, int64_t to_ms)
{
    int64_t minutes = (to_ms - from_ms) / minute_ms;
    bool is_whole = from_ms % minute_ms == 0 && to_ms % minute_ms == 0;
    return is_whole && to_ms > 0 && minutes > 0 && minutes < minute_ms ? to_ms - minutes : -1;
}

void mill_calendar_find(const struct calendar *shared, double time_ms, struct mill_period *p)
{
    int64_t end_ms = 0;
    int64_t number = find(shared, static_cast<int64_t>(time_ms), &end_ms);
    p->place_ms = static_cast<double>(place_of(shared, number));
    p->from_ms = static_cast<double>(begin_ms(shared, number));
    p->to_ms = static_cast<double>(end_ms);
}

bool mill_calendar_find_in(const struct calendar *shared, const struct mill_time_form *zone,
                           double time_ms, struct mill_period *p)
{
    struct calendar own = *shared;
    own.is_by_key = false;
    own.zone = {zone->zone};
    struct mill_period found = {};
    mill_calendar_find(&own, time_ms, &found);
    found.place_ms = static_cast<double>(calendar_place_between(static_cast<int64_t>(found.from_ms),
                                                                static_cast<int64_t>(found.to_ms)));
    if (found.place_ms >= 0) {
        *p = found;
    }
    return found.place_ms >= 0;
}
