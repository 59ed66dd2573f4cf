/*
 * Finds where days, weeks, months and fractions of days begin in a time zone, with its summer time.
 *
 * These periods have different lengths. So that windows can treat them as equally long, each period
 * stands at a place of an even scale, where all of a calendar's periods are as long as
 * calendar_length_ms. The place depends on the date alone: it stays when a country changes its
 * clocks.
 *
 * Fractions of a day (CALENDAR_FRACTION) are as long as their size, from midnight on. On a day
 * whose length is not a multiple of that size, because the clocks change, they begin when the
 * clocks first show such a multiple. Each day has places for two more hours; places that the day
 * does not need are empty.
 *
 * A day begins when the clocks first show its date, a week on Monday; or `starts_at_s` later by
 * those clocks.
 *
 * Where each key has its own zone, the scale has the periods of all zones, in the order of their
 * ends. These are whole minutes. A period is 1 long there, and its place is its end in ms minus its
 * length in minutes. So the place tells both bounds, and lies in the last minute of the period.
 *
 * Times are ms since 1970, 0 and above. Pure. @thread any
 */
#pragma once

#include <stdint.h>

#include "pipeline/data/time/time_zone.h"

#ifdef __cplusplus
extern "C" {
#endif

enum calendar_unit { CALENDAR_DAY, CALENDAR_WEEK, CALENDAR_MONTH, CALENDAR_FRACTION };

struct calendar {
    enum calendar_unit unit;
    struct time_zone zone;
    int64_t fraction_ms; /**< of CALENDAR_FRACTION: it divides a day */
    int64_t starts_at_s; /**< on the clocks; less than the shortest period */
    bool is_by_key;      /**< each key has its own zone, and `zone` has no meaning */
};

/**
 * Set `zone`, `starts_at_s` and `is_by_key` from a text: a zone's name or "each key's zone", and
 * perhaps " from minute 360". Data directories keep it, so its form must stay.
 * @return false: there is no such zone
 */
bool calendar_read(struct calendar *c, const char *text);

/** Returns the length of every period on the even scale. */
int64_t calendar_length_ms(const struct calendar *c);

/** Returns how long a period can be, unless a country moves across the date line. */
int64_t calendar_longest_ms(const struct calendar *c);

/**
 * Returns the place of a time's period on the even scale: 0 or above for times from 1970 on. With
 * zones by key, it is a place that divides the periods that have ended from the others.
 */
int64_t calendar_place(const struct calendar *c, int64_t time_ms);

/**
 * Returns the time at which the period before a place ends. With one zone, the period at the place
 * begins then.
 */
int64_t calendar_begin(const struct calendar *c, int64_t place_ms);

/** Returns the time at which the period at a place begins, also with zones by key. */
int64_t calendar_start_of(const struct calendar *c, int64_t place_ms);

/** With zones by key: returns the place of a period, or -1 if no period can have these bounds. */
int64_t calendar_place_between(int64_t from_ms, int64_t to_ms);

#ifdef __cplusplus
}
#endif
