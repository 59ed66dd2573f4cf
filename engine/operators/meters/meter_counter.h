/*
 * What the readings of a counter mean. Real meters send a 0 when they boot, or a value with a wrong
 * digit. So a *leap*, a change by more than a tenth, is in doubt until the next reading decides:
 *
 *     100    0  101    a glitch: the 0 is left out
 *     100  0 0  101    a glitch too: zeros in a row are one leap
 *     100    3    5    a reset: the counter has counted 3, and then 2
 *     100  999  101    a glitch
 *     100  999 1000    an increase
 *     100   99  101    a *dip*: no leap, and the counter counts again from 100
 *
 * Pure. @thread any
 */
#pragma once

#include <stdbool.h>

/** Whether a reading is a leap. Any rise from 0 is believed: a new counter begins that way. */
bool counter_leaps(double from, double to);

/** Whether the reading after a leap shows that it was a glitch. */
bool counter_is_glitch(double before, double leap, double next);

/** Whether a reading is within a tenth of another. */
bool counter_is_near(double value, double level);

/** Whether a fall is a roll-over, and no reset. @param range  0: the counter never rolls over */
bool counter_rolls_over(double from, double to, double range);

/** Returns what a counter has counted between two true readings. */
double counter_increase(double from, double to, double range);

/** Whether a counter has risen over a hundred times as fast as it does next. */
bool counter_dwarfs(double rise, double rise_ms, double next, double next_ms);

/** Whether a counter that was above 0 has risen to over ten times its value. */
bool counter_soars(double from, double to);

/** Whether a leap is a fall that would count as more than a tenth of all that the counter had. */
bool counter_fall_is_costly(double from, double to, double range);
