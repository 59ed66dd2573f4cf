#include "operators/meters/meter_counter.h"

static bool is_far_below(double value, double level)
{
    return 10 * value < 9 * level;
}

static bool is_far_above(double value, double level)
{
    return 10 * value > 11 * level;
}

bool counter_leaps(double from, double to)
{
    return is_far_below(to, from) || (from > 0 && is_far_above(to, from));
}

bool counter_is_glitch(double before, double leap, double next)
{
    return !is_far_below(next, before) && (leap < before || is_far_below(next, leap));
}

bool counter_is_near(double value, double level)
{
    return !is_far_below(value, level) && !is_far_above(value, level);
}

/* A counter that rolls over falls by nearly all of its range. */
bool counter_rolls_over(double from, double to, double range)
{
    return from < range && from - to > range / 2;
}

double counter_increase(double from, double to, double range)
{
    if (to >= from) {
        return to - from;
    }
    return counter_rolls_over(from, to, range) ? range - from + to : to;
}

bool counter_fall_is_costly(double from, double to, double range)
{
    return to < from && 10 * counter_increase(from, to, range) > from;
}

bool counter_dwarfs(double rise, double rise_ms, double next, double next_ms)
{
    return next > 0 && rise > 100 * next && rise * next_ms > 100 * next * rise_ms;
}

bool counter_soars(double from, double to)
{
    return from > 0 && to > 10 * from;
}
