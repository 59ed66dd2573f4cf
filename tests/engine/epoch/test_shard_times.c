/* Goal: a partition's time and a shard's watermark move with the shard.
 * Method: exchange_world.h. */
#include "exchange_world.h"

#define COUNTING \
    "messages:event_time(function(v) return tonumber(v) end, {unit = 'ms', idle = '1d'})" \
    ":map_to_pair(function() return 'k', 1 end):tumbling('10ms'):count()" \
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
    const struct times *t = &w->epochs->drive.commit.times;
    assert_int_equal(times_in_force(t, 0), 15);
    assert_int_equal(watermark_holder(&t->marks[0])->seen_ms, 15);
    kafka_world_send(w->kafka, "in", 0, "3 16");
    exchange_world_read(w, 6);
    kafka_world_send(w->kafka, "in", 1, "25");
    exchange_world_expect(w, "[10,2]\n");
}

/* The last shard is another instance's, and has a partition that has come to this time. */
static void hear_report(struct exchange *x, int64_t time_ms)
{
    const uint32_t last = SHARD_COUNT - 1;
    struct promises *p = exchange_promises(x);
    struct promises other;
    struct watermark mark;
    char *names[] = {(char[]){"any"}};
    watermark_init(&mark, &(struct watermark_options){0});
    watermark_saw(&mark, 1, 0, time_ms);
    watermark_found(&mark, 1, 0, PARTITION_IS_OPEN);
    mark.partitions[0].shards = 1u << last;
    promises_init(&other, p->graph, 1u << last, names, names);
    promises_make(&other, &mark, false);
    for (uint32_t row = 0; row < other.told.next.row_count; row++) {
        p->heard[0].next.rows[row][last] = other.told.next.rows[row][last];
    }
    promises_deinit(&other);
    watermark_deinit(&mark);
}

static void the_watermark_waits_while_a_backlog_holds_the_sources(void **state)
{
    struct exchange_world *w = *state;
    struct drive *d = &w->epochs->drive;
    w->options = "batch_bytes = '4KiB'"; /* less than the promises of one epoch take */
    exchange_world_open(w, COUNTING);
    exchange_world_assign(w, SHARDS_ALL >> 1);
    hear_report(d->commit.exchange, 10);
    while (times_in_force(&d->commit.times, 0) != 10) { /* its own partitions are empty */
        exchange_world_step(w);
    }
    kafka_world_send(w->kafka, "in", 0, "20");
    while (exchange_take(d->commit.exchange, NULL) == 0) {
        usleep(1000);
    }
    hear_report(d->commit.exchange, 90);
    exchange_world_step(w);
    assert_int_equal(d->total_records, 0);
    assert_int_equal(times_in_force(&d->commit.times, 0), 10);
    while (times_in_force(&d->commit.times, 0) == 10) {
        exchange_world_step(w);
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, exchange_world_begin, exchange_world_end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_quiet_partition_still_holds_the_watermark_after_it_has_moved),
        TEST(the_watermark_waits_while_a_backlog_holds_the_sources),
    };
    return cmocka_run_group_tests(tests, job_group_begin, job_group_end);
}
