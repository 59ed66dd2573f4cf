#include "operators/meters/meter_key.h"

#include <stddef.h>

#include "base/check.h"
#include "base/min_max.h"
#include "operators/meters/meter_counter.h"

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
        s->end_ms = s->phase == METER_LIVE ? end_of_pane(m, s->time_ms) : 0;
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

static void move_to(struct meter *m, struct meter_key *k, uint32_t series, uint64_t time_ms)
{
    struct meter_series *s = &k->series[series];
    give_piece(m, k, series, s->time_ms);
    s->phase = METER_LIVE;
    s->time_ms = time_ms;
    s->end_ms = end_of_pane(m, time_ms);
}

static void open_pane(struct meter *m, struct meter_key *k, uint64_t time_ms)
{
    if (m->window != NULL && (!k->is_open || time_ms < k->open_ms)) {
        k->is_open = true;
        k->open_ms = time_ms;
        k->open_end_ms = end_of_pane(m, time_ms);
    }
}

/* --- intervals --- */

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

/* Adds the time up to until_ms, in which the series has changed evenly. */
static void add_interval(struct meter *m, struct meter_key *k, uint32_t series, uint64_t until_ms,
                         double change)
{
    struct meter_series *s = &k->series[series];
    enum meter_shape shape = m->rules[series].shape;
    for (uint64_t from_ms = s->time_ms, to_ms; from_ms < until_ms; from_ms = to_ms) {
        to_ms = min_u64(s->end_ms, until_ms);
        s->amount += amount_of(shape, s->value, change, (double)(until_ms - s->time_ms),
                               (double)(from_ms - s->time_ms), (double)(to_ms - s->time_ms));
        s->known_ms += to_ms - from_ms;
        if (to_ms == s->end_ms || m->is_eager) {
            give_piece(m, k, series, m->window == NULL ? to_ms : from_ms);
        }
        s->end_ms = to_ms == s->end_ms ? end_of_pane(m, to_ms) : s->end_ms;
    }
    s->time_ms = until_ms;
}

/* --- counters --- */

/* Count a reading. After a gap, one pane gets the increase, and its time too, for the sake of
 * rates. If the series rests, the pane of read_ms may be complete, so that is the latest record's.
 */
static void count(struct meter *m, struct meter_key *k, uint32_t series, uint64_t read_ms,
                  double value, double increase)
{
    struct meter_series *s = &k->series[series];
    bool is_live = s->phase == METER_LIVE;
    if (is_live && s->time_ms == s->read_ms && read_ms - s->read_ms <= m->rules[series].gap_ms) {
        add_interval(m, k, series, read_ms, increase);
    } else {
        move_to(m, k, series, is_live ? read_ms : k->last_ms);
        s->amount = increase;
        s->known_ms = read_ms - s->read_ms;
        if (m->is_eager) {
            give_piece(m, k, series, s->time_ms);
        }
    }
    s->read_ms = read_ms;
    s->value = value;
}

static void tell_fall(const struct meter *m, uint32_t series, uint64_t time_ms, double from,
                      double to)
{
    double range = m->rules[series].rolls_over_at;
    bool is_high = m->rules[series].doubts_leaps && counter_fall_is_costly(from, to, range);
    enum meter_event_kind reset = is_high ? METER_HIGH_RESET : METER_RESET;
    tell(m, counter_rolls_over(from, to, range) ? METER_ROLL_OVER : reset, series, time_ms);
}

/* Only the reading after the zeros shows whether a fall to 0 was a reset, so `judge` tells that. */
static void believe(struct meter *m, struct meter_key *k, uint32_t series, uint64_t read_ms,
                    double value)
{
    const struct meter_series *s = &k->series[series];
    const struct meter_rule *rule = &m->rules[series];
    if (value < s->value && (value > 0 || !rule->doubts_leaps)) {
        tell_fall(m, series, s->read_ms, s->value, value);
    }
    count(m, k, series, read_ms, value, counter_increase(s->value, value, rule->rolls_over_at));
}

static void believe_leap(struct meter *m, struct meter_key *k, uint32_t series)
{
    struct meter_series *s = &k->series[series];
    double before = s->value;
    uint64_t before_ms = s->read_ms;
    believe(m, k, series, s->other_ms, s->other);
    s->doubt = s->doubt == METER_WAITS_AT_ZERO ? METER_ZEROED : METER_LEAPT;
    s->other_ms = before_ms;
    s->other = before;
}

/* The counter is back where it was before a leap that has been counted. */
static void take_back(struct meter *m, struct meter_key *k, uint32_t series, double value)
{
    struct meter_series *s = &k->series[series];
    double counted = counter_increase(s->other, s->value, m->rules[series].rolls_over_at);
    double high = value > s->other ? value : s->other;
    tell(m, counted > 0 && m->window != NULL ? METER_TAKEN_BACK : METER_GLITCH, series, s->read_ms);
    count(m, k, series, k->last_ms, high, high - s->other - counted);
    s->doubt = METER_SURE;
}

/* A running result cannot wait for a reading, so it counts a rise, and may take it back. */
static void doubt_leap(struct meter *m, struct meter_key *k, uint32_t series, double value)
{
    struct meter_series *s = &k->series[series];
    if (s->phase == METER_RESTS) {
        move_to(m, k, series, k->last_ms);
    }
    s->doubt = METER_WAITS;
    s->other_ms = k->last_ms;
    s->other = value;
    if (m->window == NULL && value > s->value) {
        believe_leap(m, k, series);
    }
}

/* A meter that boots may send 0 several times, and then its old value. */
static bool is_back(const struct meter_series *s, double value)
{
    return s->doubt == METER_ZEROED
               ? counter_is_near(value, s->other)
               : s->doubt == METER_LEAPT && counter_is_glitch(s->other, s->value, value);
}

static bool has_leapt(const struct meter_series *s)
{
    return s->doubt == METER_LEAPT || s->doubt == METER_STAYS;
}

/* A false first reading, or two wrong readings in a row, pass for true. Then the counter goes on
 * far more slowly than it has leapt, or falls again. A costly reset has its own warning. */
static bool shows_jump(const struct meter_series *s, double range, uint64_t time_ms, double value)
{
    if (!has_leapt(s) || counter_fall_is_costly(s->other, s->value, range)) {
        return false;
    }
    bool falls = value < s->value && counter_leaps(s->value, value);
    bool is_undone = s->value > s->other && s->other > 0 && counter_leaps(s->value, value) &&
                     counter_is_near(value, s->other);
    if (is_undone || (falls && counter_soars(s->other, s->value) &&
                      !counter_rolls_over(s->value, value, range))) {
        return true;
    }
    double next = falls ? counter_increase(s->value, value, range) : value - s->value;
    return counter_dwarfs(counter_increase(s->other, s->value, range),
                          (double)(s->read_ms - s->other_ms), next, (double)(time_ms - s->read_ms));
}

/* Far above the old value, a reading after several zeros fits both a glitch and a reset. */
static void tell_guess(const struct meter *m, uint32_t series, double old, double value)
{
    if (value > old && counter_leaps(old, value)) {
        tell(m, METER_GUESS, series, 0);
    }
}

/* Count a reading that is neither a leap nor a dip. */
static void count_rise(struct meter *m, struct meter_key *k, uint32_t series, double value)
{
    struct meter_series *s = &k->series[series];
    if (value == 0) {
        s->doubt = s->doubt == METER_SURE ? METER_SURE : METER_ZEROED;
    } else if (s->value == 0) {
        s->doubt = METER_STAYS;
        s->other = 0;
        s->other_ms = s->read_ms;
    } else {
        s->doubt = has_leapt(s) && value == s->value ? METER_STAYS : METER_SURE;
    }
    count(m, k, series, k->last_ms, value, value - s->value);
}

static void judge(struct meter *m, struct meter_key *k, uint32_t series, double value)
{
    struct meter_series *s = &k->series[series];
    if (is_back(s, value)) {
        take_back(m, k, series, value);
        return;
    }
    if (s->value == 0 && value > 0 && (s->doubt == METER_LEAPT || s->doubt == METER_ZEROED)) {
        tell_fall(m, series, s->read_ms, s->other, 0);
        tell_guess(m, series, s->other, value);
    }
    if (shows_jump(s, m->rules[series].rolls_over_at, k->last_ms, value)) {
        tell(m, METER_JUMP, series, s->read_ms);
    }
    if (counter_leaps(s->value, value)) {
        doubt_leap(m, k, series, value);
    } else if (value < s->value) {
        tell(m, s->doubt == METER_DIPPED ? METER_LONG_DIP : METER_GLITCH, series, s->read_ms);
        count(m, k, series, k->last_ms, s->value, 0);
        s->doubt = METER_DIPPED;
    } else {
        count_rise(m, k, series, value);
    }
}

static void decide_leap(struct meter *m, struct meter_key *k, uint32_t series, double next)
{
    struct meter_series *s = &k->series[series];
    if (!counter_is_glitch(s->value, s->other, next)) {
        believe_leap(m, k, series);
        return;
    }
    if (s->doubt == METER_WAITS_AT_ZERO) {
        tell_guess(m, series, s->value, next);
    }
    tell(m, METER_GLITCH, series, s->read_ms);
    s->doubt = METER_SURE;
}

static void read_counter(struct meter *m, struct meter_key *k, uint32_t series, double value)
{
    struct meter_series *s = &k->series[series];
    bool waits = meter_waits(s);
    if ((waits ? s->other_ms : s->read_ms) == k->last_ms) {
        return; /* a second reading of one time would pass for a reset, or confirm a glitch */
    }
    if (waits && s->other == 0 && value == 0 && s->phase == METER_LIVE) {
        s->doubt = METER_WAITS_AT_ZERO;
        s->other_ms = k->last_ms;
        return;
    }
    if (waits) {
        decide_leap(m, k, series, value);
    }
    if (m->rules[series].doubts_leaps) {
        judge(m, k, series, value);
    } else {
        believe(m, k, series, k->last_ms, value);
        s->doubt = METER_SURE;
    }
}

/* --- series that hold --- */

static bool holds(const struct meter_rule *rule)
{
    return rule->gap_ms == 0;
}

/* The end of an earlier run's input has closed panes beyond the series' time. */
static void skip_closed_panes(struct meter *m, struct meter_key *k, uint32_t series)
{
    if (k->series[series].end_ms <= m->closed_ms) {
        int64_t scaled_ms = window_scaled(m->window, (int64_t)m->closed_ms);
        int64_t start_ms = window_time(m->window, scaled_ms - scaled_ms % m->window->pane_ms);
        move_to(m, k, series, (uint64_t)start_ms);
        k->last_ms = max_u64(k->last_ms, (uint64_t)start_ms);
    }
}

static void hold_until(struct meter *m, struct meter_key *k, uint32_t series, uint64_t until_ms)
{
    if (k->series[series].time_ms < until_ms) {
        open_pane(m, k, k->series[series].time_ms);
        add_interval(m, k, series, until_ms, 0);
        k->last_ms = max_u64(k->last_ms, until_ms);
    }
}

/* Only whole panes are added, so that no sum depends on the batches. */
static void advance_held(struct meter *m, struct meter_key *k, uint32_t series, uint64_t now_ms)
{
    struct meter_series *s = &k->series[series];
    uint64_t limit_ms = s->read_ms + m->rules[series].forget_ms;
    skip_closed_panes(m, k, series);
    while (s->end_ms <= min_u64(now_ms, limit_ms)) {
        reach(m, s->end_ms);
        hold_until(m, k, series, s->end_ms);
    }
    if (limit_ms < now_ms) {
        hold_until(m, k, series, limit_ms);
        give_piece(m, k, series, s->time_ms);
        tell(m, METER_FORGOTTEN, series, s->read_ms);
        reach(m, limit_ms + 1);
        s->phase = METER_ABSENT;
    }
}

/* --- time passes --- */

static void end_series(const struct meter *m, struct meter_key *k, uint32_t series)
{
    struct meter_series *s = &k->series[series];
    give_piece(m, k, series, s->time_ms);
    if (meter_waits(s)) {
        tell(m, METER_UNDECIDED, series, s->other_ms);
    }
    s->phase = m->rules[series].forget_ms > m->rules[series].gap_ms ? METER_RESTS : METER_ABSENT;
}

/* Whether a leap counts if no reading comes in time to decide. */
static bool has_likely_leap(const struct meter_series *s, const struct meter_rule *rule)
{
    return meter_waits(s) && !counter_fall_is_costly(s->value, s->other, rule->rolls_over_at);
}

static void believe_lone_leap(struct meter *m, struct meter_key *k, uint32_t series)
{
    const struct meter_series *s = &k->series[series];
    if (counter_soars(s->value, s->other)) {
        tell(m, METER_LONE_JUMP, series, s->other_ms);
    }
    believe_leap(m, k, series);
}

/* A pane cannot wait any longer for the series. */
static void pass_gap(struct meter *m, struct meter_key *k, uint32_t series)
{
    const struct meter_series *s = &k->series[series];
    reach(m, s->time_ms + m->rules[series].gap_ms + 1);
    if (has_likely_leap(s, &m->rules[series])) {
        believe_lone_leap(m, k, series);
    } else {
        tell(m, METER_GAP, series, s->time_ms);
        end_series(m, k, series);
    }
}

static void advance_series(struct meter *m, struct meter_key *k, uint32_t series, uint64_t now_ms)
{
    struct meter_series *s = &k->series[series];
    const struct meter_rule *rule = &m->rules[series];
    if (s->phase == METER_LIVE && holds(rule)) {
        advance_held(m, k, series, now_ms);
        return;
    }
    while (s->phase == METER_LIVE && s->time_ms + rule->gap_ms < now_ms) {
        pass_gap(m, k, series);
    }
    if (s->phase == METER_RESTS && s->time_ms + rule->forget_ms < now_ms) {
        tell(m, METER_FORGOTTEN, series, s->time_ms);
        reach(m, s->time_ms + rule->forget_ms + 1);
        s->phase = METER_ABSENT;
    }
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
        advance_series(m, k, i, now_ms);
        if (k->series[i].phase == METER_LIVE) {
            until_ms = min_u64(until_ms, k->series[i].time_ms);
        }
    }
    uint64_t end_ms = complete_panes(m, k, until_ms);
    reach(m, end_ms == 0 ? 0 : end_ms + m->wait_ms);
}

static void finish_series(struct meter *m, struct meter_key *k, uint32_t series, uint64_t end_ms)
{
    const struct meter_series *s = &k->series[series];
    if (holds(&m->rules[series])) {
        hold_until(m, k, series, min_u64(end_ms, s->read_ms + m->rules[series].forget_ms));
        give_piece(m, k, series, s->time_ms);
        return;
    }
    if (has_likely_leap(s, &m->rules[series])) {
        believe_lone_leap(m, k, series);
    }
    end_series(m, k, series);
}

void meter_finish(struct meter *m, struct meter_key *k, uint64_t end_ms)
{
    end_ms = max_u64(end_ms, k->is_open ? k->last_ms : 0);
    for (uint32_t i = 0; i < m->count; i++) {
        if (k->series[i].phase == METER_LIVE) {
            finish_series(m, k, i, end_ms);
        }
    }
    (void)complete_panes(m, k, METER_NEVER);
}

static uint64_t due_of_series(const struct meter_rule *rule, const struct meter_series *s)
{
    if (s->phase != METER_LIVE) {
        return s->phase == METER_RESTS ? s->time_ms + rule->forget_ms + 1 : METER_NEVER;
    }
    return holds(rule) ? min_u64(s->end_ms, s->read_ms + rule->forget_ms + 1)
                       : s->time_ms + rule->gap_ms + 1;
}

uint64_t meter_due(const struct meter *m, const struct meter_key *k)
{
    uint64_t due_ms = METER_NEVER;
    bool waits_for_end = k->is_open;
    for (uint32_t i = 0; i < m->count; i++) {
        const struct meter_series *s = &k->series[i];
        due_ms = min_u64(due_ms, due_of_series(&m->rules[i], s));
        waits_for_end = waits_for_end && (s->phase != METER_LIVE || s->time_ms >= k->open_end_ms);
    }
    return waits_for_end ? min_u64(due_ms, k->open_end_ms + m->wait_ms) : due_ms;
}

/* --- readings --- */

void meter_begin_record(struct meter *m, struct meter_key *k, uint64_t time_ms)
{
    if (time_ms < k->last_ms) { /* the watermark was taken back */
        meter_finish(m, k, k->last_ms);
        for (uint32_t i = 0; i < m->count; i++) {
            k->series[i].phase = METER_ABSENT;
        }
    }
    meter_advance(m, k, time_ms);
    reach(m, time_ms); /* more records of that time may follow */
    k->last_ms = time_ms;
    open_pane(m, k, time_ms);
}

void meter_read(struct meter *m, struct meter_key *k, uint32_t series, double value)
{
    struct meter_series *s = &k->series[series];
    if (s->phase == METER_ABSENT) {
        *s = (struct meter_series){0};
        move_to(m, k, series, k->last_ms);
    } else if (m->rules[series].shape == METER_COUNTER) {
        read_counter(m, k, series, value);
        return;
    } else {
        add_interval(m, k, series, k->last_ms, value - s->value);
    }
    s->read_ms = k->last_ms;
    s->value = value;
}

void meter_begin_late(struct meter *m, struct meter_key *k, uint64_t from_ms)
{
    meter_advance(m, k, from_ms);
    reach(m, from_ms);
    k->last_ms = max_u64(k->last_ms, from_ms);
}

void meter_read_late(struct meter *m, struct meter_key *k, uint32_t series, double value,
                     uint64_t read_ms)
{
    struct meter_series *s = &k->series[series];
    check(read_ms <= k->last_ms);
    bool is_outdated = (s->phase != METER_ABSENT && read_ms < s->read_ms) ||
                       read_ms + m->rules[series].forget_ms < k->last_ms;
    if (!holds(&m->rules[series]) || is_outdated) {
        return;
    }
    if (s->phase == METER_LIVE) {
        hold_until(m, k, series, k->last_ms);
    }
    meter_read(m, k, series, value);
    s->read_ms = read_ms;
}
