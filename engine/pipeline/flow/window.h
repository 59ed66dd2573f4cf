/*
 * Windows of event time: where a time lies in them, what is late, and what a watermark closes.
 *
 *     tumbling 10     [0,10) [10,20) [20,30)              a pane is a window
 *     sliding 10, 4   [0,10) [4,14) [8,18)                panes of gcd(10, 4) = 2: [0,2) [2,4) ...
 *     session, gap 5  first..last + 5                     panes of 5: a key's records in one pane
 *                                                         are in one session
 *
 * Windows are aligned to 1970 and closed-open. Records are gathered by *pane*, so that the cost of
 * a record does not grow with the number of windows that it is in; a window is made of its panes
 * when it closes. Sessions that touch are merged.
 *
 * Times are ms since 1970, 0 and above. Pure. @thread any
 *
 * Tumbling windows can be days, fractions of days, weeks or months in a time zone. Then panes,
 * starts and watermarks are on the even scale of their calendar (data/time/calendar.h):
 * window_scaled converts a time to that scale, and window_time converts back. If each key has its
 * own zone, a time alone does not tell its window: window_scaled then suits only watermarks, and
 * window_time only ends.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "pipeline/data/time/calendar.h"

/** Before any watermark: nothing is late, nothing closes. */
#define WATERMARK_NONE INT64_MIN
/** Closes everything: the end of the input. */
#define WATERMARK_END INT64_MAX

enum window_kind { WINDOW_TUMBLING, WINDOW_SLIDING, WINDOW_SESSION };

struct window_shape {
    enum window_kind kind;
    int64_t size_ms;                 /**< of a session: its gap */
    int64_t slide_ms;                /**< between the starts of consecutive windows */
    int64_t pane_ms;                 /**< divides both */
    const struct calendar *calendar; /**< borrowed; or NULL */
};

/**
 * @param slide_ms  of WINDOW_SLIDING: above 0. If it is above the size, some panes are in no window
 */
struct window_shape window_shape(enum window_kind kind, int64_t size_ms, int64_t slide_ms);

/** Tumbling windows of a calendar. */
struct window_shape window_of_calendar(const struct calendar *calendar);
/**
 * With a calendar, returns the start of the window that a time or watermark is in, on the
 * calendar's scale. Without a calendar, returns the time itself.
 */
int64_t window_scaled(const struct window_shape *s, int64_t time_ms);
/** The inverse of window_scaled: returns the real time at which a window begins. */
int64_t window_time(const struct window_shape *s, int64_t start_ms);
/** Returns the real time at which the window or pane at `start_ms` begins, in any calendar. */
int64_t window_start_time(const struct window_shape *s, int64_t start_ms);
/** Return real times between which all windows lie that a time is in. Not for sessions. */
int64_t window_earliest_start(const struct window_shape *s, int64_t time_ms);
int64_t window_latest_end(const struct window_shape *s, int64_t time_ms);
/** Returns a duration that is longer than any window. */
int64_t window_longest_ms(const struct window_shape *s);

/**
 * Return the starts of the first window (may be below 0) and of the last window that a pane is in.
 * The windows are slide_ms apart. Not for sessions.
 */
int64_t window_first(const struct window_shape *s, int64_t pane_ms);
int64_t window_last(const struct window_shape *s, int64_t pane_ms);

/** Whether the watermark closes the window that begins at start_ms. */
bool window_is_closed(const struct window_shape *s, int64_t start_ms, int64_t watermark_ms);

/** Returns the first pane that is still needed: earlier panes are only in closed windows. Not for
 * sessions. */
int64_t window_needed_from(const struct window_shape *s, int64_t watermark_ms);
/** Returns the time from which panes are in no closed window. Not for sessions. */
int64_t window_open_from(const struct window_shape *s, int64_t watermark_ms);

/**
 * Returns the time, scaled as by window_scaled, after which a window must end to be kept for late
 * records. @param earned_ms  the watermark by records alone
 */
int64_t window_kept_after(const struct window_shape *s, int64_t earned_ms, int64_t correct_ms);

/** The times of a session's first and last record. The session ends one gap after last_ms. */
struct window_span {
    int64_t first_ms;
    int64_t last_ms;
};

/** Whether session `b`, which begins no earlier than `a`, continues `a`. */
bool window_touches(const struct window_shape *s, const struct window_span *a,
                    const struct window_span *b);
int64_t window_end(const struct window_shape *s, const struct window_span *span);
