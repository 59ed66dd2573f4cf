/* Goal: a partition's time and a shard's watermark move with the shard.
 * Method: exchange_world.h. */
#include "exchange_world.h"

static void a_quiet_partition_still_holds_the_watermark_after_it_has_moved(void **state)
{
    struct exchange_world *w = *state;
    kafka_world_send(w->kafka, "in", 0, "1 95");
    kafka_world_send(w->kafka, "in", 1, "2 15");
    exchange_world_open(
        w, "messages:event_time(function(v) return tonumber(v) end, {unit = 'ms', idle = '1d'})"
           ":map_to_pair(function() return 'k', 1 end):tumbling('10ms'):count()"
           ":map(function(_, n, window) return {window.start_ms, n} end):to_stdout()");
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

#define TEST(name) cmocka_unit_test_setup_teardown(name, exchange_world_begin, exchange_world_end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_quiet_partition_still_holds_the_watermark_after_it_has_moved),
    };
    return cmocka_run_group_tests(tests, job_group_begin, job_group_end);
}
