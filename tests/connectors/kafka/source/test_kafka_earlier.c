/* Goal: the sections have each message that the job had read once and in order, and no other; what
 * is gone is counted. Method: numbered messages on librdkafka's mock cluster, which keeps 5 MiB of
 * a partition. */
#include <stdlib.h>

#include "base/text.h"
#include "connectors/kafka/source/topic_world.h"
#include "pipeline/source/earlier_given.h"
#include "pipeline/source/source_past.h"
#include "pipeline/state/keys.h"

#define OLDER                                                                                      \
    "older messages of in may be gone: the data directory is from a version that did not track "   \
    "this"

/* A message is "PARTITION:NUMBER", and blanks up to `size`. */
static void send_numbers(struct topic_world *w, int32_t partition, int from, int end, int size)
{
    rd_kafka_t *handle = kafka_client_handle(w->writer);
    topic_world_fill(w, partition, 0);
    rd_kafka_topic_t *topic = kafka.topic_new(handle, "in", NULL);
    for (int i = from; i < end; i++) {
        OWNED char *value = text_format("%d:%-*d", partition, size, i);
        assert_int_equal(kafka.produce(topic, partition, RD_KAFKA_MSG_F_COPY, value, strlen(value),
                                       NULL, 0, NULL),
                         0);
    }
    assert_int_equal(kafka.flush(handle, 120000), 0);
    kafka.topic_destroy(topic);
}

static bool take_all(struct source *s)
{
    struct source_block b;
    while (s->ops->next_block(s, &b, NULL) == 1) {
        s->ops->block_done(s, &b, NULL);
    }
    return !source_is_waiting(s);
}

/* A run with --once, whose batch runs twice. */
static void run_job(struct topic_world *w)
{
    struct source *s = NULL;
    OWNED_BATCH *batch = store_batch_create();
    w->options.mode = modes[MODE_PROFILE];
    assert_int_equal(source_open(&w->options, &s, &w->error), 0);
    assert_int_equal(s->ops->plan(s, UINT64_MAX, &(uint64_t){0}, NULL), 0);
    WAIT_UNTIL(take_all(s));
    s->ops->abandon(s);
    WAIT_UNTIL(take_all(s));
    assert_int_equal(s->ops->commit_into(s, batch, NULL), 0);
    assert_int_equal(store_write(w->options.store, batch, true, NULL), 0);
    s->ops->committed(s);
    source_close(s);
}

/* @param next  in and out: the number of each partition's next message. @return the sections */
static int read_rest(struct earlier_given *g, uint64_t bytes_max, long next[2])
{
    int count = 0;
    for (const char *at; *(at = earlier_read(g, bytes_max)) != '\0'; count++) {
        for (; *at != '\0'; at = strchr(at, '\n') + 1) {
            assert_int_equal(strtol(at + 2, NULL, 10), next[*at - '0']++);
        }
    }
    return count;
}

static void each_partition_is_read_up_to_its_position(void **state)
{
    struct topic_world *w = *state;
    struct earlier_given g = {0};
    assert_string_equal(earlier_begin(&g, w->options), "");
    assert_string_equal(earlier_read(&g, 1), "");
    send_numbers(w, 0, 0, 10000, 0);
    run_job(w);
    send_numbers(w, 0, 10000, 20000, 0);
    send_numbers(w, 1, 0, 3, 0);
    run_job(w);
    send_numbers(w, 0, 20000, 20005, 0);
    send_numbers(w, 1, 3, 5, 0);
    assert_string_equal(earlier_begin(&g, w->options), "");
    assert_string_equal(earlier_read(&g, MIB), "0:0\n1:0\n");
    assert_int_equal(source_feed(g.source, buffer_slice(&g.section), NULL), 0);
    assert_string_equal(earlier_read_fed(&g), "0:0\n1:0\n");
    long next[] = {1, 1};
    assert_int_equal(read_rest(&g, 1, next), 4);
    assert_true(next[0] == 20000 && next[1] == 3);
    earlier_end(&g);
}

static void nothing_comes_from_before_the_start(void **state)
{
    struct topic_world *w = *state;
    struct earlier_given g = {0};
    w->settings[2].text = "latest";
    send_numbers(w, 0, 0, 5, 0);
    send_numbers(w, 1, 0, 5, 0);
    run_job(w);
    send_numbers(w, 1, 5, 8, 0);
    run_job(w);
    assert_string_equal(earlier_begin(&g, w->options), "");
    assert_string_equal(earlier_read(&g, MIB), "1:5\n");
    assert_string_equal(earlier_read(&g, MIB), "1:6\n1:7\n");
    assert_string_equal(earlier_read(&g, MIB), "");
    earlier_end(&g);
}

static void what_retention_has_removed_is_counted(void **state)
{
    struct topic_world *w = *state;
    struct earlier_given g = {0};
    send_numbers(w, 0, 0, 400, 10000);
    run_job(w);
    send_numbers(w, 0, 400, 650, 10000);
    const char *missing = earlier_begin(&g, w->options);
    long next[] = {strtol(earlier_read(&g, MIB) + 2, NULL, 10), 0};
    assert_in_range(next[0], 100, 399);
    OWNED char *wanted = text_format("the first %ld messages of in are gone", next[0]++);
    assert_string_equal(missing, wanted);
    assert_false(source_earlier_has_gap(g.earlier));
    (void)read_rest(&g, MIB, next);
    assert_int_equal(next[0], 400);
    earlier_end(&g);
}

static void another_topic_of_the_name_is_not_read(void **state)
{
    struct topic_world *w = *state;
    struct earlier_given g = {0};
    void *other_state = NULL;
    assert_int_equal(topic_world_begin(&other_state), 0);
    struct topic_world *other = other_state;
    send_numbers(w, 0, 0, 5, 0);
    send_numbers(w, 1, 0, 5, 0);
    run_job(w);
    send_numbers(other, 0, 100, 110, 0);
    send_numbers(other, 1, 100, 102, 0);
    w->settings[0] = other->settings[0];
    assert_string_equal(earlier_begin(&g, w->options), "10 messages of in are gone");
    assert_true(source_earlier_has_gap(g.earlier));
    assert_string_equal(earlier_read(&g, MIB), "");
    earlier_end(&g);
    assert_int_equal(topic_world_end(&other_state), 0);
}

static void an_older_store_says_what_it_cannot_know(void **state)
{
    struct topic_world *w = *state;
    struct earlier_given g = {0};
    OWNED_BATCH *batch = store_batch_create();
    send_numbers(w, 0, 0, 3, 0);
    run_job(w);
    store_batch_remove(batch, STORE_META, (struct slice){"p\0\0h", 4});
    assert_int_equal(store_write(w->options.store, batch, true, NULL), 0);
    send_numbers(w, 0, 3, 5, 0);
    run_job(w);
    long next[] = {0, 0};
    assert_string_equal(earlier_begin(&g, w->options), "");
    assert_true(read_rest(&g, MIB, next) == 2 && next[0] == 5);
    w->settings[2].text = "latest";
    next[0] = 3;
    assert_string_equal(earlier_begin(&g, w->options), OLDER);
    assert_true(read_rest(&g, MIB, next) == 2 && next[0] == 5);
    earlier_end(&g);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, topic_world_begin, topic_world_end)

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        TEST(each_partition_is_read_up_to_its_position),
        TEST(nothing_comes_from_before_the_start),
        TEST(what_retention_has_removed_is_counted),
        TEST(another_topic_of_the_name_is_not_read),
        TEST(an_older_store_says_what_it_cannot_know),
    };
    setenv("TIDEMILL_TEST_KAFKA_CONFIG_MS", "100", 1); /* the mock shows no configuration */
    return cmocka_run_group_tests(tests, NULL, NULL);
}
