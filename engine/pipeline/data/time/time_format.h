/*
 * Times in a form that the script gives, as in strptime(): time_format = "%d/%m/%y %H:%M".
 *
 *     %Y %y      year, of four digits or two (69 and above are 1969 and after)
 *     %m %b %B   month: its number, or its English name, long or short
 *     %d %e      day               %a %A   day of the week; it is passed over
 *     %H %I %p   hour of 24, or of 12 with AM or PM
 *     %M %S %f   minute, second, and a fraction of it
 *     %z %Z      offset: +0200, +02:00, +02 or Z; or the name of a zone: UTC, CST
 *     %F %T      %Y-%m-%d, %H:%M:%S
 *     %%         %; a blank stands for any number of blanks, any other byte for itself
 *
 * Pure. @thread any
 */
#pragma once

#include "base/bytes.h"
#include "pipeline/data/time/civil.h"
#include "pipeline/data/time/date_text.h"

/** @return whether a format has no unknown directive, and either a month, a day, and a year or an
 * hour; or only a year and a month, which stand for its first day */
bool time_format_is_good(const char *format);

/** Returns whether the day or the month comes first in a format. */
enum date_order time_format_order(const char *format);

/** Returns how many digits a format's times have, if they consist only of digits; else 0. */
uint8_t time_format_digits(const char *format);

/** Whether a format has the day and the month before the year, separated by `mark`. */
bool time_format_has_year_last(const char *format, char mark);

/** Reads a whole text. @return false if the text does not fit the format */
bool time_format_read(const char *format, struct slice text, struct civil *found);
