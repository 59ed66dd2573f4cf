/* Goal: an epoch's delays are those that Spark reports, whoever cut it. Method: a clock that the
 * test sets. */
#include "job/epoch/timing.h"
#include "testing.h"

static int64_t now_us;

static int64_t get_ms(const struct clock *c)
{
    (void)c;
    return now_us / 1000;
}

static int64_t get_us(const struct clock *c)
{
    (void)c;
    return now_us;
}

static const struct clock clock_of_test = {.now_ms = get_ms, .elapsed_us = get_us};

static void processing_begins_when_an_epoch_is_due(void **state)
{
    struct timing t = {0};
    (void)state;
    now_us = 200 * 1000;
    timing_begin(&t, &clock_of_test);
    assert_int_equal(t.scheduling_us, 0);
    assert_int_equal(timing_set_due(&t, 1000, &clock_of_test), 1000 * 1000);
    now_us = 1000 * 1000;
    timing_cut(&t, &clock_of_test);
    now_us = 1100 * 1000;
    assert_int_equal(timing_end(&t, &clock_of_test), 100 * 1000);
    timing_begin(&t, &clock_of_test);
    assert_int_equal(t.scheduling_us, 100 * 1000);
    assert_int_equal(t.tail_us, 100 * 1000);
}

static void one_that_is_full_before_its_time_counts_from_its_begin(void **state)
{
    struct timing t = {0};
    (void)state;
    now_us = 100 * 1000;
    timing_begin(&t, &clock_of_test);
    timing_set_due(&t, 1000, &clock_of_test);
    now_us = 400 * 1000;
    timing_cut(&t, &clock_of_test);
    now_us = 500 * 1000;
    assert_int_equal(timing_end(&t, &clock_of_test), 400 * 1000);
}

static void an_epoch_that_runs_again_keeps_the_pace(void **state)
{
    struct timing t = {0};
    (void)state;
    now_us = 100 * 1000;
    timing_begin(&t, &clock_of_test);
    now_us = 200 * 1000;
    timing_cut(&t, &clock_of_test);
    now_us = 9000 * 1000;
    timing_cut(&t, &clock_of_test);
    now_us = 9050 * 1000;
    timing_end(&t, &clock_of_test);
    assert_int_equal(t.tail_us, 50 * 1000);
}

/* Goal: an epoch is cut at a multiple of the interval, and takes input at least as long as it takes
 * to end one, but never for two intervals.
 * Method: the borders by hand; long runs of epochs on a virtual clock whose tails are given. */

/* @return how long an epoch that begins now takes input, in ms */
static int64_t pace_input_ms(struct timing *t, int64_t interval_ms, int64_t now_ms)
{
    now_us = now_ms * 1000;
    return (timing_set_due(t, interval_ms, &clock_of_test) - now_us) / 1000;
}

/* An epoch is committed so long after it was cut. */
static void pace_add(struct timing *t, int64_t tail_us)
{
    now_us = 1000000;
    timing_cut(t, &clock_of_test);
    now_us += tail_us;
    timing_end(t, &clock_of_test);
}

static void without_a_tail_the_next_multiple_cuts(void **state)
{
    struct timing p = {0};
    (void)state;
    assert_int_equal(pace_input_ms(&p, 1000, 5000), 1000);
    assert_int_equal(pace_input_ms(&p, 1000, 5001), 999);
    assert_int_equal(pace_input_ms(&p, 1000, 5999), 1);
    assert_int_equal(pace_input_ms(&p, 1, 5999), 1);
    assert_int_equal(pace_input_ms(&p, 1000, -1), 1);
}

static void a_multiple_that_is_nearer_than_a_tail_is_left_out(void **state)
{
    struct timing p = {.tail_us = 300 * 1000};
    (void)state;
    assert_int_equal(pace_input_ms(&p, 1000, 5700), 300);
    assert_int_equal(pace_input_ms(&p, 1000, 5701), 1299);
    assert_int_equal(pace_input_ms(&p, 1000, 5999), 1001);
    assert_int_equal(pace_input_ms(&p, 1000, 6000), 1000);
}

static void an_instance_that_keeps_up_with_little_input_leaves_none_out(void **state)
{
    struct timing p = {.tail_us = 160 * 1000, .is_instance = true};
    (void)state;
    timing_note_input(&p, 50000, true);
    assert_int_equal(pace_input_ms(&p, 200, 5160), 40);
    assert_int_equal(pace_input_ms(&p, 200, 5199), 201); /* too short to hand the input out */
    timing_note_input(&p, 50000, false);
    assert_int_equal(pace_input_ms(&p, 200, 5160), 240);
    timing_note_input(&p, 5000000, true);
    assert_int_equal(pace_input_ms(&p, 200, 5160), 240);
    p.is_instance = false;
    timing_note_input(&p, 50000, true);
    assert_int_equal(pace_input_ms(&p, 200, 5160), 240);
}

static void a_tail_longer_than_the_interval_asks_for_one_interval(void **state)
{
    struct timing p = {.tail_us = INT64_C(60) * 1000 * 1000};
    (void)state;
    assert_int_equal(pace_input_ms(&p, 1000, 6000), 1000);
    assert_int_equal(pace_input_ms(&p, 1000, 6001), 1999);
}

static void the_average_follows_and_forgets(void **state)
{
    struct timing p = {0};
    (void)state;
    pace_add(&p, 1000);
    assert_int_equal(p.tail_us, 1000); /* the first one counts in full */
    pace_add(&p, 9000);
    assert_int_equal(p.tail_us, 3000);
    for (int i = 0; i < 50; i++) {
        pace_add(&p, 1000);
    }
    assert_in_range(p.tail_us, 1000, 1010);
}

/* @return ms that were spent with taking input, of 1000 epochs whose tail takes so long */
static double input_share(int64_t tail_ms, int64_t *longest_ms)
{
    struct timing p = {0};
    int64_t now = 12345;
    int64_t begin = now;
    int64_t input = 0;
    *longest_ms = 0;
    for (int i = 0; i < 1000; i++) {
        int64_t wait = pace_input_ms(&p, 1000, now);
        assert_int_equal((now + wait) % 1000, 0);
        *longest_ms = wait > *longest_ms ? wait : *longest_ms;
        input += wait;
        now += wait + tail_ms;
        pace_add(&p, tail_ms * 1000);
    }
    return (double)input / (double)(now - begin);
}

static void tails_never_take_most_of_the_time_while_they_fit(void **state)
{
    (void)state;
    for (int64_t tail = 0; tail <= 1000; tail += 7) {
        int64_t longest = 0;
        assert_true(input_share(tail, &longest) >= 0.499);
        assert_in_range(longest, 1, 1999);
    }
}

static void a_tail_of_just_under_an_interval_leaves_no_sliver(void **state)
{
    int64_t longest = 0;
    (void)state;
    /* Cut at each multiple, it would take input for 10 ms of 1,000. */
    assert_true(input_share(990, &longest) >= 0.5);
    assert_true(input_share(2990, &longest) >= 0.25);
}

static void a_sudden_gap_is_a_freeze_but_a_slow_pace_is_none(void **state)
{
    struct timing t = {0};
    (void)state;
    timing_watch(&t, 1400, 1000);
    timing_watch(&t, 60000, 1000);
    assert_true(t.was_frozen && t.frozen_ms == 60000);
    for (int i = 0; i < 5; i++) {
        timing_watch(&t, 60000, 1000);
    }
    assert_false(t.was_frozen);
}

static void a_command_shortens_only_a_long_wait(void **state)
{
    struct timing t = {0};
    (void)state;
    now_us = 1000;
    timing_begin(&t, &clock_of_test);
    timing_set_due(&t, 3000, &clock_of_test);
    assert_false(timing_hurry(&t, &clock_of_test));
    assert_true(t.due_us == 3000000 && !t.is_short);
    timing_set_due(&t, 600000, &clock_of_test);
    assert_true(timing_hurry(&t, &clock_of_test));
    assert_true(t.due_us < 1000000 && t.is_short);
    now_us += 100000;
    assert_false(timing_hurry(&t, &clock_of_test)); /* the cut is never put off */
}

static void a_command_that_waits_for_an_hour_causes_few_epochs(void **state)
{
    struct timing t = {0};
    int count = 0;
    (void)state;
    for (now_us = 1000; now_us < INT64_C(3600000000); now_us = t.due_us) {
        timing_begin(&t, &clock_of_test);
        timing_set_due(&t, 86400000, &clock_of_test);
        assert_true(timing_hurry(&t, &clock_of_test));
        count++;
    }
    assert_in_range(count, 2, 50);
}

static void the_rest_of_an_interval_uses_up_no_multiple(void **state)
{
    struct timing t = {0};
    (void)state;
    assert_int_equal(timing_batch_time(&t, 60000, 120000, 70000), 120000);
    t.has_rest = true;
    assert_int_equal(timing_batch_time(&t, 60000, 120000, 70000), 61000);
    assert_int_equal(timing_batch_time(&t, 60000, 120000, 120000), 120000); /* nothing is left */
    assert_int_equal(timing_batch_time(&t, 119000, 120000, 70000), 120000);
    assert_int_equal(timing_batch_time(&t, 60000, 70100, 70150), 70100); /* a new interval */
    assert_int_equal(timing_batch_time(&t, 60000, 60200, 60050), 60200);
    t.is_instance = true;
    assert_int_equal(timing_batch_time(&t, 60000, 60200, 60050), 60001);
    assert_int_equal(timing_batch_time(&t, 60000, 120000, 70000), 61000);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(processing_begins_when_an_epoch_is_due),
        cmocka_unit_test(one_that_is_full_before_its_time_counts_from_its_begin),
        cmocka_unit_test(an_epoch_that_runs_again_keeps_the_pace),
        cmocka_unit_test(without_a_tail_the_next_multiple_cuts),
        cmocka_unit_test(a_multiple_that_is_nearer_than_a_tail_is_left_out),
        cmocka_unit_test(an_instance_that_keeps_up_with_little_input_leaves_none_out),
        cmocka_unit_test(a_tail_longer_than_the_interval_asks_for_one_interval),
        cmocka_unit_test(the_average_follows_and_forgets),
        cmocka_unit_test(tails_never_take_most_of_the_time_while_they_fit),
        cmocka_unit_test(a_tail_of_just_under_an_interval_leaves_no_sliver),
        cmocka_unit_test(a_sudden_gap_is_a_freeze_but_a_slow_pace_is_none),
        cmocka_unit_test(a_command_shortens_only_a_long_wait),
        cmocka_unit_test(a_command_that_waits_for_an_hour_causes_few_epochs),
        cmocka_unit_test(the_rest_of_an_interval_uses_up_no_multiple),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
