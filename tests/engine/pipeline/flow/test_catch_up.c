/* Goal: a source's lag never claims input as read that may still wait, and shrinks although the
 * source is never at its end. Method: single rules; then a random queue of records with times. */
#include "pipeline/flow/catch_up.h"
#include "testing.h"

#define HOUR_MS 3600000

/* An epoch, as lags.c runs it. */
static struct lag step(struct catch_up *c, int64_t passed_ms, struct catch_up_news news)
{
    news.clock_ms = c->clock_ms + passed_ms;
    news.elapsed_ms = passed_ms < 1000 ? passed_ms : 1000;
    c->marked_ms = c->marked_ms == 0 ? news.clock_ms : c->marked_ms;
    catch_up_advance(c, &news);
    return c->lag;
}

static struct lag read_to(struct catch_up *c, int64_t passed_ms, enum source_progress progress)
{
    return step(c, passed_ms, (struct catch_up_news){.progress = progress, .has_input = true});
}

static void downtime_is_a_lag_until_its_input_is_read(void **state)
{
    (void)state;
    struct catch_up c = {.clock_ms = HOUR_MS};
    assert_int_equal(read_to(&c, 1000, SOURCE_AT_END).before_ms, 0);
    assert_int_equal(read_to(&c, HOUR_MS, SOURCE_HAS_MORE).after_ms, HOUR_MS);
    assert_true(c.lag.has_backlog);
    struct lag lag = read_to(&c, 1000, SOURCE_PAST_MARK);
    assert_true(lag.before_ms == HOUR_MS + 1000 && lag.after_ms == 1000);
    assert_int_equal(read_to(&c, 1000, SOURCE_AT_END).after_ms, 0);
    (void)read_to(&c, 1000, SOURCE_AT_END);
    assert_true(catch_up_is_done(&c));
}

static void only_its_own_downtime_counts_as_missed(void **state)
{
    (void)state;
    struct catch_up c = {.clock_ms = HOUR_MS};
    assert_int_equal(read_to(&c, HOUR_MS, SOURCE_HAS_MORE).missed_ms, HOUR_MS);
    assert_int_equal(read_to(&c, 1000, SOURCE_AT_END).missed_ms, HOUR_MS + 1000);
    assert_int_equal(read_to(&c, 1000, SOURCE_UNSEEN).missed_ms, 0);
    assert_int_equal(read_to(&c, 1000, SOURCE_HAS_MORE).missed_ms, 0);
    assert_int_equal(step(&c, HOUR_MS, (struct catch_up_news){.is_down = true}).missed_ms, 0);
}

static void a_long_epoch_does_not_keep_a_table_loading(void **state)
{
    (void)state;
    struct catch_up c = {.lag.is_loading = true, .clock_ms = HOUR_MS};
    struct catch_up_news news = {.progress = SOURCE_COPIES, .hearing = SOURCE_IS_TOLD};
    assert_true(step(&c, 3000, news).is_loading);
    news.progress = SOURCE_AT_END;
    assert_false(step(&c, 10, news).is_loading);
    assert_true(c.lag.after_ms > 0);
}

static void a_listener_that_was_empty_is_doubted_from_its_first_record_on(void **state)
{
    (void)state;
    struct catch_up c = {.lag = {.is_loading = true, .is_empty = true}, .is_new = true};
    struct catch_up_news news = {
        .progress = SOURCE_AT_END, .hearing = SOURCE_LISTENS, .expects_rows = true};
    for (int i = 0; i < 10; i++) {
        assert_true(step(&c, 1000, news).is_empty);
    }
    news.expects_rows = false;
    news.has_input = news.has_records = true;
    for (int ms = 1000; ms < CATCH_UP_DOUBT_MS; ms += 1000) {
        assert_true(step(&c, 1000, news).is_loading);
        assert_false(c.lag.is_empty);
    }
    assert_false(step(&c, 1000, news).is_loading);
}

static void a_listener_is_doubted_for_a_while_after_downtime(void **state)
{
    (void)state;
    struct catch_up c = {.clock_ms = HOUR_MS};
    const struct catch_up_news quiet = {.progress = SOURCE_AT_END, .hearing = SOURCE_LISTENS};
    assert_int_equal(step(&c, 1000, quiet).after_ms, 0);
    assert_int_equal(step(&c, HOUR_MS, quiet).after_ms, HOUR_MS);
    assert_true(step(&c, 1000, quiet).after_ms > HOUR_MS);
    for (int ms = 1000; ms < CATCH_UP_DOUBT_MS; ms += 1000) {
        (void)step(&c, 1000, quiet);
    }
    assert_int_equal(c.lag.after_ms, 0);
}

static void what_a_peer_has_told_is_doubted_after_a_stall_but_not_after_a_start(void **state)
{
    (void)state;
    struct catch_up c = {.clock_ms = HOUR_MS, .is_starting = true};
    const struct catch_up_news told = {.progress = SOURCE_AT_END, .hearing = SOURCE_IS_TOLD};
    for (int ms = 0; ms <= CATCH_UP_DOUBT_MS; ms += 1000) {
        assert_int_equal(step(&c, ms == 0 ? HOUR_MS : 1000, told).after_ms, 0);
    }
    assert_int_equal(step(&c, 3000, told).after_ms, 3000);
    assert_int_equal(step(&c, 1000, told).after_ms, 4000);
    assert_int_equal(step(&c, 1000, told).after_ms, 0);
}

static void a_table_loads_over_a_restart_but_not_beyond_max_outage(void **state)
{
    (void)state;
    struct catch_up c = {.source = 7, .clock_ms = HOUR_MS, .is_new = true, .lag.is_loading = true};
    (void)read_to(&c, 1000, SOURCE_HAS_MORE);
    char bytes[CATCH_UP_BYTES];
    catch_up_encode(&c, bytes);
    c = (struct catch_up){.source = 7, .clock_ms = c.clock_ms};
    assert_false(catch_up_find(&c, (struct slice){bytes, sizeof bytes - 1}));
    assert_true(catch_up_find(&c, (struct slice){bytes, sizeof bytes}));
    assert_true(step(&c, 1000, (struct catch_up_news){.is_down = true}).is_loading);

    struct lag patient = {0}, impatient = {0};
    catch_up_add(&c, 2000, &patient);
    catch_up_add(&c, 1999, &impatient);
    assert_true(patient.is_loading && !impatient.is_loading);
    assert_false(read_to(&c, 1000, SOURCE_PAST_MARK).is_loading);
}

static void no_unread_record_is_older_than_the_lag(void **state)
{
    (void)state;
    struct chance chance = {3};
    struct catch_up c = {.clock_ms = HOUR_MS};
    int64_t came_ms[4000];
    uint32_t count = 0, read = 0, marked = 0;
    for (int epoch = 0; epoch < 1000; epoch++) {
        int64_t passed_ms = chance_below(&chance, 50) == 0 ? HOUR_MS : 1000;
        for (uint32_t i = chance_below(&chance, 4); i > 0; i--) {
            came_ms[count++] = c.clock_ms + 1;
        }
        marked = c.marked_ms == 0 ? count : marked;
        read += chance_below(&chance, 5);
        read = read < count ? read : count;
        enum source_progress rest = read >= marked ? SOURCE_PAST_MARK : SOURCE_HAS_MORE;
        struct lag lag = read_to(&c, passed_ms, read == count ? SOURCE_AT_END : rest);
        assert_true(read == count ? lag.after_ms == 0 : came_ms[read] > c.clock_ms - lag.after_ms);
    }
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(downtime_is_a_lag_until_its_input_is_read),
        cmocka_unit_test(only_its_own_downtime_counts_as_missed),
        cmocka_unit_test(a_long_epoch_does_not_keep_a_table_loading),
        cmocka_unit_test(a_listener_that_was_empty_is_doubted_from_its_first_record_on),
        cmocka_unit_test(a_listener_is_doubted_for_a_while_after_downtime),
        cmocka_unit_test(what_a_peer_has_told_is_doubted_after_a_stall_but_not_after_a_start),
        cmocka_unit_test(a_table_loads_over_a_restart_but_not_beyond_max_outage),
        cmocka_unit_test(no_unread_record_is_older_than_the_lag),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
