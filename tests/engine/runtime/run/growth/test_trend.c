/* Goal: a state that only grows is named within a week, and no other ever. Method: a year of
 * samples from formulas and seeds, whose kind is known by how they are made. */
#include <math.h>

#include "runtime/run/growth/trend.h"
#include "testing.h"

#define YEAR     365.0
#define NEVER    (-1.0)
#define BEGIN_MS (20000 * TREND_DAY_MS)

typedef double (*course_fn)(double day);

struct life {
    course_fn entries;
    course_fn records; /* so far; NULL: a thousand a day */
    course_fn bytes;   /* NULL: 40 for each entry */
    double limit_days;
    double first_named; /* out: a day, or NEVER */
    double last_named;
    uint32_t times_named;
};

static struct life live(struct life l)
{
    static struct trend t;
    t = (struct trend){.id = 1};
    l.first_named = l.last_named = NEVER;
    for (int64_t step = 0; step <= 4 * (int64_t)YEAR; step++) {
        double day = (double)step / 4;
        double entries = floor(l.entries(day));
        bool was_named = t.only_grows;
        trend_add(&t, &(struct trend_sample){BEGIN_MS + step * TREND_STEP_MS,
                                             l.records != NULL ? l.records(day) : 1000 * day,
                                             {entries, l.bytes ? l.bytes(day) : 40 * entries}});
        trend_judge(&t, (int64_t)(l.limit_days * TREND_DAY_MS));
        l.times_named += t.only_grows && !was_named;
        l.first_named = t.only_grows && l.first_named < 0 ? day : l.first_named;
        l.last_named = t.only_grows ? day : l.last_named;
    }
    return l;
}

static void assert_named_for_good(struct life l, double from_day, double until_day)
{
    l = live(l);
    assert_in_range(l.first_named * 4, from_day * 4, until_day * 4);
    assert_true(l.last_named == YEAR);
    assert_int_equal(l.times_named, 1);
}

static void assert_never_named(struct life l)
{
    assert_int_equal(live(l).times_named, 0);
}

static double few_a_day(double day)
{
    return 24 * day;
}

static double after_a_snapshot(double day)
{
    return day == 0 ? 5 : 1e6 + 5000 * day;
}

static double beside_a_fixed_set(double day)
{
    return 20000 * (1 - exp(-2 * day)) + 2000 * day;
}

static double weekday;

static double on_workdays(double day)
{
    double since_monday = day + weekday;
    return 1000 * (floor(since_monday / 7) * 5 + fmin(fmod(since_monday, 7), 5) - fmin(weekday, 5));
}

static double under_a_daily_wave(double day)
{
    return 5000 + 4000 * sin(day * 2 * M_PI) + 300 * day;
}

static double from_day_100(double day)
{
    return 2000 + 500 * fmax(day - 100, 0);
}

static double three(double day)
{
    (void)day;
    return 3;
}

static double long_lists(double day)
{
    return 50000 * day;
}

static void a_state_without_a_bound_is_named_within_a_week(void **state)
{
    (void)state;
    assert_named_for_good((struct life){.entries = few_a_day}, 6, 7);
    assert_named_for_good((struct life){.entries = after_a_snapshot}, 6, 7);
    assert_named_for_good((struct life){.entries = beside_a_fixed_set}, 6, 7);
    assert_named_for_good((struct life){.entries = under_a_daily_wave}, 6, 7);
    assert_named_for_good((struct life){.entries = from_day_100}, 101, 107);
    assert_named_for_good((struct life){.entries = three, .bytes = long_lists}, 6, 7);
    for (int i = 0; i < 7; i++) {
        weekday = i;
        assert_named_for_good((struct life){.entries = on_workdays, .records = on_workdays}, 6, 7);
    }
}

static double days_to_fill;

static double fixed_set(double day)
{
    return 100000 * (1 - exp(-day / days_to_fill));
}

static double one_a_day(double day)
{
    return 50 + day;
}

static double emptied_on_fridays(double day)
{
    return 1000 * fmod(day, 5);
}

static uint64_t seed;
static double open_keys;

static double normal(void)
{
    double noise = -6;
    for (int i = 0; i < 12; i++) {
        seed = seed * 6364136223846793005u + 1442695040888963407u;
        noise += (double)(seed >> 40) / (1 << 24);
    }
    return noise;
}

/* A thousand keys come each day, and each goes after a day, on average. */
static double by_chance(double day)
{
    open_keys = day == 0 ? 0 : open_keys * 0.75 + 250 + normal() * sqrt(500);
    return open_keys;
}

/* Keys are drawn from a set of 5,000. */
static double drawn(double day)
{
    double expected = (5000 - open_keys) / 4 / days_to_fill;
    double more = fmax(round(expected + normal() * sqrt(expected)), 0);
    open_keys = day == 0 ? 0 : fmin(open_keys + more, 5000);
    return open_keys;
}

static void keys_that_level_off_or_come_and_go_are_not_named(void **state)
{
    (void)state;
    for (int days = 1; days <= 12; days++) {
        days_to_fill = days;
        assert_never_named((struct life){.entries = fixed_set});
    }
    assert_never_named((struct life){.entries = one_a_day});
    assert_never_named((struct life){.entries = emptied_on_fridays});
    for (uint64_t i = 1; i <= 100; i++) {
        seed = i;
        assert_never_named((struct life){.entries = by_chance});
        days_to_fill = (double)(1 + i % 4);
        assert_never_named((struct life){.entries = drawn});
    }
}

static double emptied_monthly(double day)
{
    return 1000 * fmod(day, 30);
}

static double for_20_days(double day)
{
    return 1000 * fmin(day, 20);
}

/* In its first week, nothing tells such a state from one without a bound. */
static void a_state_that_stops_growing_is_cleared_for_good(void **state)
{
    (void)state;
    days_to_fill = 30;
    const course_fn courses[] = {emptied_monthly, for_20_days, fixed_set};
    for (size_t i = 0; i < sizeof courses / sizeof *courses; i++) {
        struct life l = live((struct life){.entries = courses[i]});
        assert_int_equal(l.times_named, 1);
        assert_in_range(l.last_named, 20, courses[i] == fixed_set ? 50 : 35);
    }
}

static course_fn input;
static double kept_days;

static double what_is_kept(double day)
{
    return input(day) - input(fmax(day - kept_days, 0));
}

static double even(double day)
{
    return 1000 * day;
}

static double tenfold_from_day_50(double day)
{
    return 1000 * day + 9000 * fmax(day - 50, 0);
}

static double ever_more(double day)
{
    return 1000 * day * day;
}

static double stuck_from_day_50(double day)
{
    return 40 + 1000 * fmax(day - 50, 0);
}

static void a_state_with_a_limit_is_named_only_if_it_outgrows_it(void **state)
{
    (void)state;
    const course_fn inputs[] = {even, tenfold_from_day_50, ever_more};
    const double limits[] = {0.04, 1, 7, 14, 30, 400};
    for (size_t i = 0; i < sizeof inputs / sizeof *inputs; i++) {
        for (size_t k = 0; k < sizeof limits / sizeof *limits; k++) {
            input = inputs[i];
            kept_days = limits[k];
            assert_never_named(
                (struct life){.entries = what_is_kept, .records = input, .limit_days = kept_days});
        }
    }
    assert_named_for_good((struct life){.entries = stuck_from_day_50, .limit_days = 0.04}, 51, 58);
    assert_named_for_good((struct life){.entries = three, .bytes = long_lists, .limit_days = 1}, 6,
                          8);
}

static double loss_of(const double *free_by_day, size_t days)
{
    static struct trend t;
    t = (struct trend){.id = 2};
    for (size_t day = 0; day < days; day++) {
        trend_add(&t, &(struct trend_sample){.at_ms = BEGIN_MS + (int64_t)day * TREND_DAY_MS,
                                             .figures = {[TREND_BYTES] = free_by_day[day]}});
    }
    return trend_loss_per_day(&t, TREND_BYTES);
}

static void a_disk_has_a_pace_only_while_it_keeps_filling(void **state)
{
    (void)state;
    assert_true(loss_of(NULL, 0) == 0);
    assert_true(loss_of((double[]){100}, 1) == 0);
    assert_true(loss_of((double[]){100, 90, 80}, 3) == 10);
    assert_true(loss_of((double[]){100, 100, 100, 100, 100, 20, 20}, 7) == 0);
    assert_true(loss_of((double[]){100, 99, 98, 97, 96, 20, 19}, 7) == 2);
    assert_true(loss_of((double[]){100, 90, 80, 70, 60, 50, 100}, 7) == 0);
}

static void samples_survive_their_stored_form_and_a_clock_that_goes_back(void **state)
{
    (void)state;
    static struct trend t;
    static struct trend read;
    t = (struct trend){.id = 7, .only_grows = true};
    for (int64_t i = 0; i < 2 * TREND_SAMPLES; i++) {
        trend_add(&t, &(struct trend_sample){i * TREND_STEP_MS, 1, {(double)i, 2}});
    }
    trend_add(&t, &(struct trend_sample){(2 * TREND_SAMPLES - 10) * TREND_STEP_MS, 1, {0, 2}});
    assert_int_equal(t.count, TREND_SAMPLES - 9);
    OWNED_BUFFER stored = {.max = 2 * sizeof t};
    trend_encode(&t, &stored);
    struct reader in = reader_of(buffer_slice(&stored));
    trend_decode(&in, &read);
    assert_true(!in.failed && read.id == 7 && read.only_grows && read.count == t.count);
    assert_memory_equal(read.samples, t.samples, t.count * sizeof *t.samples);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_state_without_a_bound_is_named_within_a_week),
        cmocka_unit_test(keys_that_level_off_or_come_and_go_are_not_named),
        cmocka_unit_test(a_state_that_stops_growing_is_cleared_for_good),
        cmocka_unit_test(a_state_with_a_limit_is_named_only_if_it_outgrows_it),
        cmocka_unit_test(a_disk_has_a_pace_only_while_it_keeps_filling),
        cmocka_unit_test(samples_survive_their_stored_form_and_a_clock_that_goes_back),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
