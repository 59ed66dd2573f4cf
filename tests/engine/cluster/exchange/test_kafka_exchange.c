/* Goal: a record reaches its stage once, through the topic, and only where its shard is.
 * Method: exchange_world.h. */
#include "exchange_world.h"

#define JOINING                                                                                    \
    ":map_to_pair(function(v) return 'k', v end):map_with_state(function(_, v, state) "            \
    "state:update((state:get() or '') .. v) return tonumber(state:get()) end)"

static void records_wait_in_the_topic_for_their_shard(void **state)
{
    struct exchange_world *w = *state;
    exchange_world_open(w, "messages" JOINING ":to_stdout()");
    kafka_world_send(w->kafka, "in", 0, "1 2");
    exchange_world_expect(w, "1\n12\n");
    exchange_world_assign(w, 0);
    exchange_world_step(w);
    kafka_world_send(w->kafka, "in", 0, "4");
    kafka_world_send(w->kafka, "in", 1, "3");
    exchange_world_assign(w, 1u << share_shard_of("in", 1));
    exchange_world_read(w, 3);
    exchange_world_expect(w, "");
    exchange_world_assign(w, SHARDS_ALL);
    exchange_world_expect(w, "123\n1234\n");
}

static void a_drain_holds_the_sources_until_it_ends(void **state)
{
    struct exchange_world *w = *state;
    exchange_world_open(w, "messages" JOINING ":named('a')" JOINING ":to_stdout()");
    struct exchange *x = w->epochs->driver.commit.exchange;
    kafka_world_send(w->kafka, "in", 0, "1");
    exchange_world_read(w, 1);
    kafka_exchange_drain(x, 1);
    kafka_world_send(w->kafka, "in", 0, "2");
    while (!kafka_exchange_is_drained(x)) {
        exchange_world_step(w);
    }
    assert_true(w->epochs->driver.total_records == 1 && slice_is(buffer_slice(&w->rows), "1\n"));
    kafka_exchange_drain(x, 0);
    exchange_world_expect(w, "1\n112\n");
}

static void records_of_a_stage_that_is_gone_reach_no_other(void **state)
{
    struct exchange_world *w = *state;
    exchange_world_open(w, "messages:map(function() return 'k' end):count_by_value():to_stdout()");
    kafka_world_send(w->kafka, "in", 0, "1");
    exchange_world_read(w, 1);
    exchange_world_open(w, "messages" JOINING ":to_stdout()");
    kafka_world_send(w->kafka, "in", 0, "2");
    exchange_world_expect(w, "2\n");
}

static void errors_are_judged_by_the_records_that_arrive(void **state)
{
    struct exchange_world *w = *state;
    exchange_world_open(
        w, "messages:flat_map(function() local t = {} for i = 1, 500 do t[i] = i end "
           "return t end):key_by(function() return 'k' end)"
           ":map_with_state(function(_, n) assert(n > 2) return n == 500 and n or nil end)"
           ":to_stdout()");
    kafka_world_send(w->kafka, "in", 0, "1");
    exchange_world_expect(w, "500\n");
    assert_int_equal(w->epochs->driver.commit.ratio.records, 1 + 500);
    assert_int_equal(w->epochs->driver.commit.ratio.errors, 2);
}

static void messages_of_other_programs_are_passed_over(void **state)
{
    struct exchange_world *w = *state;
    exchange_world_open(w, "messages" JOINING ":to_stdout()");
    FOR_EACH_SHARD (shard, SHARDS_ALL) {
        struct kafka_message m = {.partition = (int32_t)shard, .value = {"hello", shard % 6}};
        struct slice topic = {w->share.repartition, strlen(w->share.repartition)};
        assert_int_equal(kafka_producer_topic(w->kafka->producer, topic, &m.topic, NULL), 0);
        assert_int_equal(kafka_producer_send(w->kafka->producer, &m, NULL), 0);
    }
    kafka_world_send(w->kafka, "in", 0, "1");
    exchange_world_expect(w, "1\n");
}

static void a_message_of_a_newer_version_ends_the_instance(void **state)
{
    struct exchange_world *w = *state;
    exchange_world_open(w, "messages:to_stdout()");
    kafka_world_send(w->kafka, "shuffle", 3, "\xffmill\3");
    while (epochs_step(w->epochs) == EPOCHS_COMMITTED) {
        usleep(5000);
    }
    assert_non_null(strstr(w->epochs->error.message, "shuffle-3, offset 0: a newer version"));
}

static int reassign_at(struct exchange_world *w, int64_t offset)
{
    struct driver *d = &w->epochs->driver;
    OWNED_BATCH *batch = store_batch_create();
    kafka_exchange_put_note(kafka_exchange_watermarks(d->commit.exchange), 3, offset, batch);
    assert_int_equal(store_write(d->job->data->store, batch, false, NULL), 0);
    return driver_reassign(d, &w->epochs->error);
}

static void a_gap_is_a_loss_only_if_no_other_owner_has_read_on(void **state)
{
    struct exchange_world *w = *state;
    exchange_world_open(w, "messages:to_stdout()");
    const struct exchange *x = w->epochs->driver.commit.exchange;
    for (int64_t offset = 1000; offset <= 2000; offset += 1000) {
        assert_int_equal(reassign_at(w, offset), 0);
        assert_false(kafka_exchange_has_gap(x));
        while (!kafka_exchange_has_gap(x)) {
            exchange_world_step(w);
        }
    }
    assert_int_equal(reassign_at(w, 2000), MILL_EREFUSED);
    assert_non_null(strstr(w->epochs->error.message, "shuffle-3 has lost messages"));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, exchange_world_begin, exchange_world_end)

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        TEST(records_wait_in_the_topic_for_their_shard),
        TEST(a_drain_holds_the_sources_until_it_ends),
        TEST(records_of_a_stage_that_is_gone_reach_no_other),
        TEST(errors_are_judged_by_the_records_that_arrive),
        TEST(messages_of_other_programs_are_passed_over),
        TEST(a_gap_is_a_loss_only_if_no_other_owner_has_read_on),
        TEST(a_message_of_a_newer_version_ends_the_instance),
    };
    return cmocka_run_group_tests(tests, job_group_begin, job_group_end);
}
