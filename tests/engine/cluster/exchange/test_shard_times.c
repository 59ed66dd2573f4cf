/* Goal: a partition's time and a shard's watermark move with the shard.
 * Method: exchange_world.h. */
#include "exchange_world.h"

#define COUNTING                                                                                   \
    "messages:event_time(function(v) return tonumber(v) end, {unit = 'ms', idle = '1d'})"          \
    ":map_to_pair(function() return 'k', 1 end):tumbling('10ms'):count()"                          \
    ":map(function(_, n, window) return {window.start_ms, n} end):to_stdout()"

static void a_quiet_partition_still_holds_the_watermark_after_it_has_moved(void **state)
{
    struct exchange_world *w = *state;
    kafka_world_send(w->kafka, "in", 0, "1 95");
    kafka_world_send(w->kafka, "in", 1, "2 15");
    exchange_world_open(w, COUNTING);
    exchange_world_expect(w, "[0,2]\n");
    exchange_world_assign(w, 0);
    exchange_world_step(w);
    exchange_world_assign(w, SHARDS_ALL);
    const struct times *t = &w->epochs->driver.commit.times;
    assert_int_equal(times_in_force(t, 0), 15);
    assert_int_equal(watermark_holder(&t->marks[0])->now.seen_ms, 15);
    kafka_world_send(w->kafka, "in", 0, "3 16");
    exchange_world_read(w, 6);
    kafka_world_send(w->kafka, "in", 1, "25");
    exchange_world_expect(w, "[10,2]\n");
}

/* The clock gains a batch with each step, while the brokers take real time. With short batches, the
 * rows have passed the repartition topic long before the clock reaches the next window's end. */
#define SLOW_CLOCK "batch = '25ms'"

/* With no other end near, the watermark stays at that of the window, however far the clock runs. */
static void in_silence_the_watermark_steps_to_the_end_of_a_window(void **state)
{
    struct exchange_world *w = *state;
    w->options = SLOW_CLOCK;
    kafka_world_send(w->kafka, "in", 0, "1 2");
    exchange_world_open(w, "messages:event_time(function(v) return tonumber(v) end,"
                           " {unit = 'ms', idle = '1ms'})"
                           ":map_to_pair(function() return 'k', 1 end):tumbling('5s'):count()"
                           ":values():to_stdout()");
    exchange_world_expect(w, "2\n");
    const struct times *t = &w->epochs->driver.commit.times;
    while (watermark_reach(&t->marks[0]) < 11000) {
        exchange_world_step(w);
    }
    assert_int_equal(times_in_force(t, 0), 5000);
    kafka_world_send(w->kafka, "in", 0, "5000");
    exchange_world_expect(w, "1\n");
}

static void in_silence_a_window_of_changing_rows_closes_at_its_own_end(void **state)
{
    struct exchange_world *w = *state;
    w->options = SLOW_CLOCK;
    kafka_world_send(w->kafka, "in", 0, "1 2");
    exchange_world_open(w, "messages:event_time(function(v) return tonumber(v) end,"
                           " {unit = 'ms', idle = '1ms'})"
                           ":key_by(function() return 'k' end):latest():tumbling('5s'):count()"
                           ":updates():values():to_stdout()");
    exchange_world_expect(w, "1\n");
    assert_int_equal(times_in_force(&w->epochs->driver.commit.times, 0), 5000);
}

/* In one batch the clock passes many ends, as it does when an instance stalls.
 * @return the watermark after the rows have come */
static int64_t close_by_leap(struct exchange_world *w, const char *windows, const char *rows)
{
    OWNED char *steps = text_format("messages:event_time(function(v) return tonumber(v) end,"
                                    " {unit = 'ms', idle = '1ms', max_delay = '1s'})"
                                    ":key_by(function() return 'k' end)%s:values():to_stdout()",
                                    windows);
    w->options = "batch = '1m'";
    kafka_world_send(w->kafka, "in", 0, "5001 5002 5035");
    exchange_world_open(w, steps);
    exchange_world_expect(w, rows);
    return times_in_force(&w->epochs->driver.commit.times, 0);
}

static void a_leap_of_the_clock_moves_the_watermark_only_to_the_last_result(void **state)
{
    struct exchange_world *w = *state;
    assert_int_equal(close_by_leap(w, ":tumbling('10ms'):count()", "2\n1\n"), 5040);
    kafka_world_send(w->kafka, "in", 0, "5040");
    exchange_world_expect(w, "1\n");
}

static void a_leap_of_the_clock_ends_at_the_last_sliding_window(void **state)
{
    const char *windows = ":sliding('20ms', '10ms'):count()";
    assert_int_equal(close_by_leap(*state, windows, "2\n2\n1\n1\n"), 5050);
}

static void a_leap_of_the_clock_ends_at_the_last_window_of_changing_rows(void **state)
{
    const char *windows = ":latest():tumbling('10ms'):count():updates()";
    assert_int_equal(close_by_leap(*state, windows, "1\n"), 5040);
}

/* Each shard of another instance reports a partition that has come to this time. */
static void hear_report(struct exchange *x, int64_t time_ms)
{
    struct watermark_exchange *p = kafka_exchange_watermarks(x);
    struct shard_table *heard = &p->received[shards_next(p->shards, 0)].next;
    struct watermark_exchange other;
    char *names[] = {(char[]){"any"}};
    watermark_exchange_init(&other, p->graph, SHARDS_ALL & ~p->shards, names, names);
    struct watermark mark = watermark_with((struct watermark_options){0});
    watermark_saw(&mark, &(struct watermark_record){time_ms, 1, 0, 0});
    watermark_found(&mark, 1, 0, PARTITION_IS_OPEN);
    mark.partitions[0].shards = other.shards;
    mark.next.believed.time_ms = time_ms;
    watermark_exchange_announce(&other, &mark, false);
    FOR_EACH_SHARD (shard, other.shards) {
        for (uint32_t row = 0; row < heard->row_count; row++) {
            heard->rows[row][shard] = other.sent.next.rows[row][shard];
        }
    }
    watermark_exchange_deinit(&other);
    watermark_deinit(&mark);
}

/* The instance has heard of time 10. It hears of 90 in an epoch that has no room for its sources.
 * @return its watermark after that epoch */
static int64_t hear_with_backlog(struct exchange_world *w, uint32_t shards)
{
    struct driver *d = &w->epochs->driver;
    w->options = "batch_bytes = '4KiB'"; /* less than the watermarks of one epoch take */
    exchange_world_open(w, COUNTING);
    exchange_world_assign(w, shards);
    hear_report(d->commit.exchange, 10);
    while (times_in_force(&d->commit.times, 0) != 10) { /* the topic is empty so far */
        exchange_world_step(w);
    }
    kafka_world_send(w->kafka, "in", 0, "20");
    while (kafka_exchange_ops.take(d->commit.exchange, NULL) == 0) {
        usleep(1000);
    }
    hear_report(d->commit.exchange, 90);
    exchange_world_step(w);
    assert_int_equal(d->total_records, 0);
    return times_in_force(&d->commit.times, 0);
}

static void the_watermark_waits_while_a_backlog_holds_the_sources(void **state)
{
    struct exchange_world *w = *state;
    assert_int_equal(hear_with_backlog(w, 0x00ff), 10);
    while (times_in_force(&w->epochs->driver.commit.times, 0) == 10) {
        exchange_world_step(w);
    }
}

static void a_backlog_holds_no_watermark_without_source_partitions(void **state)
{
    assert_int_equal(hear_with_backlog(*state, 0xff00), 90);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, exchange_world_begin, exchange_world_end)

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        TEST(a_quiet_partition_still_holds_the_watermark_after_it_has_moved),
        TEST(in_silence_the_watermark_steps_to_the_end_of_a_window),
        TEST(in_silence_a_window_of_changing_rows_closes_at_its_own_end),
        TEST(a_leap_of_the_clock_moves_the_watermark_only_to_the_last_result),
        TEST(a_leap_of_the_clock_ends_at_the_last_sliding_window),
        TEST(a_leap_of_the_clock_ends_at_the_last_window_of_changing_rows),
        TEST(the_watermark_waits_while_a_backlog_holds_the_sources),
        TEST(a_backlog_holds_no_watermark_without_source_partitions),
    };
    return cmocka_run_group_tests(tests, job_group_begin, job_group_end);
}
