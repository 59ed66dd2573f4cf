#include "pipeline/flow/window.h"

#include <stddef.h>

#include "base/check.h"

/* A month has 31 days, and clocks are changed. */
#define CALENDAR_SLACK_MS ((int64_t)3 * 86400000)

static int64_t greatest_common_divisor(int64_t a, int64_t b)
{
    while (b != 0) {
        int64_t rest = a % b;
        a = b;
        b = rest;
    }
    return a;
}

struct window_shape window_shape(enum window_kind kind, int64_t size_ms, int64_t slide_ms)
{
    check(size_ms > 0);
    struct window_shape s = {kind, size_ms, size_ms, size_ms, NULL};
    if (kind == WINDOW_SLIDING) {
        check(slide_ms > 0);
        s.slide_ms = slide_ms;
        s.pane_ms = greatest_common_divisor(size_ms, slide_ms);
    }
    return s;
}

struct window_shape window_of_calendar(const struct calendar *calendar)
{
    int64_t size_ms = calendar_length_ms(calendar);
    struct window_shape s = window_shape(WINDOW_TUMBLING, size_ms, size_ms);
    s.calendar = calendar;
    return s;
}

int64_t window_scaled(const struct window_shape *s, int64_t time_ms)
{
    bool is_time = time_ms != WATERMARK_NONE && time_ms != WATERMARK_END;
    return s->calendar != NULL && is_time ? calendar_place(s->calendar, time_ms) : time_ms;
}

int64_t window_time(const struct window_shape *s, int64_t start_ms)
{
    return s->calendar != NULL ? calendar_begin(s->calendar, start_ms) : start_ms;
}

int64_t window_start_time(const struct window_shape *s, int64_t start_ms)
{
    return s->calendar != NULL ? calendar_start_of(s->calendar, start_ms) : start_ms;
}

static bool is_by_key(const struct window_shape *s)
{
    return s->calendar != NULL && s->calendar->is_by_key;
}

int64_t window_earliest_start(const struct window_shape *s, int64_t time_ms)
{
    int64_t start_ms = is_by_key(s) ? time_ms - calendar_longest_ms(s->calendar)
                                    : window_needed_from(s, window_scaled(s, time_ms));
    return start_ms <= 0 ? 0 : window_time(s, start_ms);
}

int64_t window_latest_end(const struct window_shape *s, int64_t time_ms)
{
    int64_t length_ms = is_by_key(s) ? calendar_longest_ms(s->calendar) : s->size_ms;
    return window_time(s, window_last(s, window_scaled(s, time_ms)) + length_ms);
}

int64_t window_longest_ms(const struct window_shape *s)
{
    if (is_by_key(s)) {
        return calendar_longest_ms(s->calendar) + CALENDAR_SLACK_MS;
    }
    return s->calendar != NULL ? s->size_ms + CALENDAR_SLACK_MS : s->size_ms;
}

/* Rounds down below 0, too. */
static int64_t round_down(int64_t value, int64_t step)
{
    int64_t rest = value % step;
    return value - (rest < 0 ? rest + step : rest);
}

int64_t window_last(const struct window_shape *s, int64_t pane_ms)
{
    return round_down(pane_ms, s->slide_ms);
}

/* The first start that is a multiple of the slide and above the pane's end minus the size. */
int64_t window_first(const struct window_shape *s, int64_t pane_ms)
{
    int64_t low = pane_ms + s->pane_ms - s->size_ms;
    return round_down(low + s->slide_ms - 1, s->slide_ms);
}

bool window_is_closed(const struct window_shape *s, int64_t start_ms, int64_t watermark_ms)
{
    return watermark_ms != WATERMARK_NONE &&
           (watermark_ms == WATERMARK_END || start_ms + s->size_ms <= watermark_ms);
}

int64_t window_needed_from(const struct window_shape *s, int64_t watermark_ms)
{
    if (watermark_ms == WATERMARK_NONE || watermark_ms == WATERMARK_END) {
        return watermark_ms;
    }
    return round_down(watermark_ms - s->size_ms, s->slide_ms) + s->slide_ms;
}

int64_t window_open_from(const struct window_shape *s, int64_t watermark_ms)
{
    if (watermark_ms == WATERMARK_NONE || watermark_ms == WATERMARK_END) {
        return watermark_ms;
    }
    return window_needed_from(s, watermark_ms) - s->slide_ms + s->size_ms;
}

int64_t window_kept_after(const struct window_shape *s, int64_t earned_ms, int64_t correct_ms)
{
    return earned_ms < correct_ms ? WATERMARK_NONE : window_scaled(s, earned_ms - correct_ms);
}

bool window_touches(const struct window_shape *s, const struct window_span *a,
                    const struct window_span *b)
{
    return b->first_ms <= a->last_ms + s->size_ms;
}

int64_t window_end(const struct window_shape *s, const struct window_span *span)
{
    return span->last_ms + s->size_ms;
}
