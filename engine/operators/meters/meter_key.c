#include "operators/meters/meter_key.h"

#include <stddef.h>

#include "base/check.h"

static uint64_t end_of_pane(struct meter *m, uint64_t time_ms)
{
    if (m->window == NULL) {
        return METER_NEVER;
    }
    if (time_ms < m->pane_from_ms || time_ms >= m->pane_end_ms) {
        int64_t scaled_ms = window_scaled(m->window, (int64_t)time_ms);
        int64_t pane_ms = scaled_ms - scaled_ms % m->window->pane_ms;
        m->pane_from_ms = time_ms;
        m->pane_end_ms = (uint64_t)window_time(m->window, pane_ms + m->window->pane_ms);
        check(m->pane_end_ms > time_ms);
    }
    return m->pane_end_ms;
}

void meter_find_panes(struct meter *m, struct meter_key *k)
{
    k->open_end_ms = k->is_open ? end_of_pane(m, k->open_ms) : 0;
    for (struct meter_series *s = k->series; s < k->series + m->count; s++) {
        s->end_ms = s->is_live ? end_of_pane(m, s->time_ms) : 0;
    }
}

static void reach(struct meter *m, uint64_t time_ms)
{
    m->reached_ms = time_ms > m->reached_ms ? time_ms : m->reached_ms;
}

static void tell(const struct meter *m, enum meter_event_kind kind, uint32_t series,
                 uint64_t time_ms)
{
    m->tell(m->context, &(struct meter_event){.kind = kind, .series = series, .time_ms = time_ms});
}

static void give_piece(const struct meter *m, struct meter_key *k, uint32_t series,
                       uint64_t time_ms)
{
    struct meter_series *s = &k->series[series];
    if (s->known_ms > 0) {
        m->tell(m->context,
                &(struct meter_event){METER_PIECE, series, time_ms, s->amount, s->known_ms});
    }
    s->amount = 0;
    s->known_ms = 0;
}

/* --- time passes --- */

static void end_series(const struct meter *m, struct meter_key *k, uint32_t series)
{
    give_piece(m, k, series, k->series[series].time_ms);
    k->series[series].is_live = false;
}

/* @return the end of the last pane that it has completed, or 0 */
static uint64_t complete_panes(struct meter *m, struct meter_key *k, uint64_t until_ms)
{
    uint64_t end_ms = 0;
    while (k->is_open && k->open_end_ms <= until_ms) {
        tell(m, METER_COMPLETE, 0, k->open_ms);
        end_ms = k->open_ms = k->open_end_ms;
        k->is_open = k->open_ms <= k->last_ms;
        k->open_end_ms = k->is_open ? end_of_pane(m, k->open_ms) : 0;
    }
    return end_ms;
}

void meter_advance(struct meter *m, struct meter_key *k, uint64_t now_ms)
{
    uint64_t until_ms = now_ms > m->wait_ms ? now_ms - m->wait_ms : 0;
    for (uint32_t i = 0; i < m->count; i++) {
        const struct meter_series *s = &k->series[i];
        if (s->is_live && s->time_ms + m->rules[i].gap_ms < now_ms) {
            tell(m, METER_GAP, i, s->time_ms);
            reach(m, s->time_ms + m->rules[i].gap_ms + 1);
            end_series(m, k, i);
        } else if (s->is_live && s->time_ms < until_ms) {
            until_ms = s->time_ms;
        }
    }
    uint64_t end_ms = complete_panes(m, k, until_ms);
    reach(m, end_ms == 0 ? 0 : end_ms + m->wait_ms);
}

void meter_finish(struct meter *m, struct meter_key *k)
{
    for (uint32_t i = 0; i < m->count; i++) {
        if (k->series[i].is_live) {
            end_series(m, k, i);
        }
    }
    (void)complete_panes(m, k, METER_NEVER);
}

uint64_t meter_due(const struct meter *m, const struct meter_key *k)
{
    uint64_t due_ms = METER_NEVER;
    bool waits_for_end = k->is_open;
    for (uint32_t i = 0; i < m->count; i++) {
        const struct meter_series *s = &k->series[i];
        if (s->is_live) {
            uint64_t gap_end_ms = s->time_ms + m->rules[i].gap_ms + 1;
            due_ms = gap_end_ms < due_ms ? gap_end_ms : due_ms;
            waits_for_end = waits_for_end && s->time_ms >= k->open_end_ms;
        }
    }
    return waits_for_end && k->open_end_ms + m->wait_ms < due_ms ? k->open_end_ms + m->wait_ms
                                                                 : due_ms;
}

/* --- readings --- */

void meter_begin_record(struct meter *m, struct meter_key *k, uint64_t time_ms)
{
    if (time_ms < k->last_ms) { /* the watermark was taken back */
        meter_finish(m, k);
    }
    meter_advance(m, k, time_ms);
    reach(m, time_ms); /* more records of that time may follow */
    k->last_ms = time_ms;
    if (!k->is_open && m->window != NULL) {
        k->is_open = true;
        k->open_ms = time_ms;
        k->open_end_ms = end_of_pane(m, time_ms);
    }
}

/* A counter that rolls over falls by nearly all of its range. A smaller fall is a reset. */
static double increase_to(const struct meter *m, const struct meter_series *s, uint32_t series,
                          double value)
{
    if (value >= s->value) {
        return value - s->value;
    }
    double range = m->rules[series].rolls_over_at;
    bool rolls_over = s->value < range && s->value - value > range / 2;
    tell(m, rolls_over ? METER_ROLL_OVER : METER_RESET, series, s->time_ms);
    return rolls_over ? range - s->value + value : value;
}

/* What the stretch between from_ms and to_ms adds, of an interval that begins at 0.
 * @param change  of the series in the whole interval */
static double amount_of(enum meter_shape shape, double first, double change, double length_ms,
                        double from_ms, double to_ms)
{
    double ms = to_ms - from_ms;
    if (shape == METER_COUNTER) {
        return ms == length_ms ? change : change * ms / length_ms;
    }
    return (shape == METER_STEPS ? first : first + change * (from_ms + to_ms) / (2 * length_ms)) *
           ms;
}

static void add_interval(struct meter *m, struct meter_key *k, uint32_t series, double value)
{
    struct meter_series *s = &k->series[series];
    enum meter_shape shape = m->rules[series].shape;
    double change = shape == METER_COUNTER ? increase_to(m, s, series, value) : value - s->value;
    for (uint64_t from_ms = s->time_ms, to_ms; from_ms < k->last_ms; from_ms = to_ms) {
        to_ms = s->end_ms < k->last_ms ? s->end_ms : k->last_ms;
        s->amount += amount_of(shape, s->value, change, (double)(k->last_ms - s->time_ms),
                               (double)(from_ms - s->time_ms), (double)(to_ms - s->time_ms));
        s->known_ms += to_ms - from_ms;
        if (to_ms == s->end_ms || m->is_eager) {
            give_piece(m, k, series, m->window == NULL ? to_ms : from_ms);
        }
        s->end_ms = to_ms == s->end_ms ? end_of_pane(m, to_ms) : s->end_ms;
    }
}

void meter_read(struct meter *m, struct meter_key *k, uint32_t series, double value)
{
    struct meter_series *s = &k->series[series];
    if (!s->is_live) {
        *s = (struct meter_series){.is_live = true, .end_ms = end_of_pane(m, k->last_ms)};
    } else if (s->time_ms < k->last_ms) {
        add_interval(m, k, series, value);
    } else if (m->rules[series].shape == METER_COUNTER) {
        return; /* a lower reading of the same time would pass for a reset */
    }
    s->time_ms = k->last_ms;
    s->value = value;
}
