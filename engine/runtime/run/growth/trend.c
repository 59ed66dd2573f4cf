#include "runtime/run/growth/trend.h"

#include <math.h>

#include "base/min_max.h"

#define DAY_STEPS   (TREND_DAY_MS / TREND_STEP_MS)
#define WINDOW_DAYS 6

/* The least gain in the window that counts: as a number, and as a share of the state. */
static const double least_gain[TREND_FIGURES] = {[TREND_ITEMS] = 100, [TREND_BYTES] = 65536};
static const double least_share[TREND_FIGURES] = {[TREND_ITEMS] = 0.005, [TREND_BYTES] = 0.05};
/* Keys that come and go by chance vary by about the square root of their number. */
#define CHANCE_DEVIATIONS 6
/* A small gain varies likewise, so its pace must be higher by so many deviations. */
#define PACE_DEVIATIONS 1.5

/* A state levels off if the second half of a period adds less than this share of the first. */
#define PACE_TO_NAME 0.8
#define PACE_TO_STAY 0.6
/* A fixed set of keys that fills first can hide new keys, so the last days are judged alone too. */
#define LATE_DAYS 4
#define LATE_PACE 0.9

/* A state with a limit must grow for four times that long, by half, and faster than its input. */
#define LIMITED_PARTS  4
#define LIMITED_FACTOR 1.5
#define LIMITED_LEAD   1.2

void trend_add(struct trend *t, const struct trend_sample *sample)
{
    while (t->count > 0 &&
           trend_step_of(t->samples[t->count - 1].at_ms) >= trend_step_of(sample->at_ms)) {
        t->count--;
    }
    if (t->count == TREND_SAMPLES) {
        t->count--;
        memmove(t->samples, t->samples + 1, t->count * sizeof *t->samples);
    }
    t->samples[t->count++] = *sample;
}

static const struct trend_sample *newest(const struct trend *t)
{
    return &t->samples[t->count - 1];
}

/* Return how many steps the samples cover. */
static int64_t steps_of(const struct trend *t)
{
    return t->count == 0 ? 0 : trend_step_of(newest(t)->at_ms) - trend_step_of(t->samples->at_ms);
}

/* Return the last sample that is so many steps older than the newest, or else the oldest. */
static const struct trend_sample *before(const struct trend *t, int64_t steps)
{
    const struct trend_sample *s = newest(t);
    int64_t step = trend_step_of(s->at_ms) - steps;
    while (s > t->samples && trend_step_of(s->at_ms) > step) {
        s--;
    }
    return s;
}

static double gain(const struct trend_sample *from, const struct trend_sample *to,
                   enum trend_figure f)
{
    return to->figures[f] - from->figures[f];
}

/* --- states --- */

/* Gains are compared for each record, so that a quiet weekend does not look like levelling off. */
static bool keeps_pace(const struct trend *t, enum trend_figure f, int64_t steps, double share)
{
    const struct trend_sample *first = before(t, steps);
    const struct trend_sample *middle = before(t, steps / 2);
    const struct trend_sample *last = newest(t);
    double early = middle->records - first->records;
    double late = last->records - middle->records;
    if (early <= 0 && late <= 0) {
        early = late = 1;
    }
    return gain(middle, last, f) * early >= share * gain(first, middle, f) * late;
}

/* The first third is left out, because a backlog or a snapshot may have filled the state. */
static bool keeps_pace_for_long(const struct trend *t, enum trend_figure f, double share)
{
    int64_t days = steps_of(t) / DAY_STEPS / 3 * 2;
    return days < WINDOW_DAYS || keeps_pace(t, f, days * DAY_STEPS, share);
}

/* Samples of the same time of day are compared, so that a daily cycle hides no growth. */
static bool rises_daily(const struct trend *t, enum trend_figure f)
{
    uint32_t rises = 0;
    for (int64_t day = 0; day < WINDOW_DAYS; day++) {
        double more = gain(before(t, (day + 1) * DAY_STEPS), before(t, day * DAY_STEPS), f);
        if (more < 0) {
            return false;
        }
        rises += more > 0;
    }
    return rises > WINDOW_DAYS / 2;
}

/* A state that is emptied each week or month does not get far beyond its earlier peak. */
static bool is_new_high(const struct trend *t, enum trend_figure f,
                        const struct trend_sample *first)
{
    double peak = 0;
    for (const struct trend_sample *s = t->samples; s <= first; s++) {
        int64_t steps = trend_step_of(first->at_ms) - trend_step_of(s->at_ms);
        peak = steps % DAY_STEPS == 0 ? fmax(peak, s->figures[f]) : peak;
    }
    return newest(t)->figures[f] - peak >= gain(first, newest(t), f) / 2;
}

static bool is_material(const struct trend *t, enum trend_figure f, double more)
{
    double size = newest(t)->figures[f];
    return more >= least_gain[f] && more >= least_share[f] * size &&
           (f != TREND_ITEMS || more >= CHANCE_DEVIATIONS * sqrt(size));
}

/* Whether the last days have a gain that counts, at a pace that chance does not explain. */
static bool goes_on(const struct trend *t, enum trend_figure f, int64_t days, double share)
{
    int64_t steps = days * DAY_STEPS;
    double late = gain(before(t, steps / 2), newest(t), f);
    double doubt = f == TREND_ITEMS && late > 0 ? PACE_DEVIATIONS / sqrt(late) : 0;
    return is_material(t, f, gain(before(t, steps), newest(t), f)) &&
           keeps_pace(t, f, steps, share + doubt);
}

static bool grows_unlimited(const struct trend *t, enum trend_figure f)
{
    int64_t steps = WINDOW_DAYS * DAY_STEPS;
    return steps_of(t) >= steps && rises_daily(t, f) && is_new_high(t, f, before(t, steps)) &&
           (goes_on(t, f, WINDOW_DAYS, PACE_TO_NAME) || goes_on(t, f, LATE_DAYS, LATE_PACE)) &&
           keeps_pace_for_long(t, f, PACE_TO_NAME);
}

/* Such a state fills for as long as its limit, and again after each rise of its input. */
static bool outgrows_limit(const struct trend *t, enum trend_figure f, int64_t limit_ms)
{
    int64_t part = max_i64((limit_ms + TREND_DAY_MS - 1) / TREND_DAY_MS, 2) * DAY_STEPS;
    const struct trend_sample *first = before(t, LIMITED_PARTS * part);
    const struct trend_sample *middle = before(t, LIMITED_PARTS / 2 * part);
    const struct trend_sample *last = newest(t);
    double more = gain(first, last, f);
    bool grows = steps_of(t) >= LIMITED_PARTS * part && is_material(t, f, more);
    for (int64_t i = 0; i < LIMITED_PARTS && grows; i++) {
        grows = gain(before(t, (i + 1) * part), before(t, i * part), f) > more / LIMITED_PARTS / 2;
    }
    return grows && last->figures[f] >= LIMITED_FACTOR * first->figures[f] &&
           last->figures[f] * (middle->records - first->records) >=
               LIMITED_LEAD * middle->figures[f] * (last->records - middle->records);
}

/* Less is asked of a state that is named, so that its trouble does not come and go. */
static bool still_grows(const struct trend *t, enum trend_figure f)
{
    double more = gain(before(t, WINDOW_DAYS * DAY_STEPS), newest(t), f);
    return more >= least_gain[f] / 4 && keeps_pace_for_long(t, f, PACE_TO_STAY);
}

void trend_judge(struct trend *t, int64_t limit_ms)
{
    bool grows = false;
    for (enum trend_figure f = 0; f < TREND_FIGURES && t->count > 0 && !grows; f++) {
        grows = t->only_grows  ? still_grows(t, f)
                : limit_ms > 0 ? outgrows_limit(t, f, limit_ms)
                               : grows_unlimited(t, f);
    }
    t->only_grows = grows;
}

/* --- rates --- */

/* Whole days, so that a daily cycle does not count. */
static int64_t recent_steps(const struct trend *t)
{
    return min_i64(steps_of(t) / DAY_STEPS, WINDOW_DAYS) * DAY_STEPS;
}

static double rate(const struct trend_sample *from, const struct trend_sample *to,
                   enum trend_figure f)
{
    return from == to ? 0 : gain(from, to, f) * TREND_DAY_MS / (double)(to->at_ms - from->at_ms);
}

double trend_per_day(const struct trend *t, enum trend_figure figure)
{
    return t->count == 0 ? 0 : rate(before(t, recent_steps(t)), newest(t), figure);
}

double trend_loss_per_day(const struct trend *t, enum trend_figure figure)
{
    if (t->count == 0) {
        return 0;
    }
    const struct trend_sample *middle = before(t, recent_steps(t) / 2);
    double slower =
        fmin(-rate(before(t, recent_steps(t)), middle, figure), -rate(middle, newest(t), figure));
    return slower > 0 ? fmin(-trend_per_day(t, figure), 2 * slower) : 0;
}

/* --- the stored form --- */

static void add_number(struct buffer *into, uint64_t number)
{
    into->failed |= bytes_add_u64(into, number) != 0;
}

void trend_encode(const struct trend *t, struct buffer *into)
{
    add_number(into, t->id);
    add_number(into, t->only_grows);
    add_number(into, t->count);
    for (const struct trend_sample *s = t->samples; s < t->samples + t->count; s++) {
        add_number(into, (uint64_t)s->at_ms);
        add_number(into, double_bits(s->records));
        add_number(into, double_bits(s->figures[TREND_ITEMS]));
        add_number(into, double_bits(s->figures[TREND_BYTES]));
    }
}

void trend_decode(struct reader *in, struct trend *t)
{
    t->id = reader_u64(in);
    t->only_grows = reader_u64(in) != 0;
    t->count = 0;
    for (uint64_t left = reader_u64(in); left > 0 && !in->failed; left--) {
        struct trend_sample s = {.at_ms = (int64_t)reader_u64(in)};
        s.records = double_of_bits(reader_u64(in));
        s.figures[TREND_ITEMS] = double_of_bits(reader_u64(in));
        s.figures[TREND_BYTES] = double_of_bits(reader_u64(in));
        trend_add(t, &s);
    }
}
