/* Goal: the source goes on where the store says, and a partition holds the watermark until it is
 * read to its end. Method: epochs by hand on librdkafka's mock cluster. */
#include "connectors/kafka/source/topic_world.h"
#include "pipeline/source/source_past.h"
#include "pipeline/source/source_reload.h"
#include "pipeline/source/source_report.h"

static struct source *open_once(struct topic_world *w)
{
    struct source *s = NULL;
    w->options.mode = modes[MODE_PROFILE];
    assert_int_equal(source_open(&w->options, &s, &w->error), 0);
    return s;
}

/* @return false: more will come */
static bool read_blocks(struct source *s, uint64_t *offsets)
{
    struct source_block b;
    while (s->ops->next_block(s, &b, NULL) == 1) {
        *offsets += b.end - b.start;
        s->ops->block_done(s, &b, NULL);
    }
    return !source_is_waiting(s);
}

static uint64_t read_epoch(struct source *s)
{
    uint64_t offsets = 0;
    assert_int_equal(s->ops->plan(s, UINT64_MAX, &(uint64_t){0}, NULL), 0);
    WAIT_UNTIL(read_blocks(s, &offsets));
    return offsets;
}

static void commit(struct topic_world *w, struct source *s)
{
    OWNED_BATCH *batch = store_batch_create();
    assert_int_equal(s->ops->commit_into(s, batch, NULL), 0);
    assert_int_equal(store_write(w->options.store, batch, true, NULL), 0);
    s->ops->committed(s);
}

static void count_holder(void *context, uint64_t partition, enum watermark_progress place)
{
    (void)partition;
    *(int *)context += place != PARTITION_ENDED;
}

static int holders(const struct source *s)
{
    int count = 0;
    s->ops->each_partition(s, count_holder, &count);
    return count;
}

static void once_ends_where_the_topic_ended_at_the_start(void **state)
{
    struct topic_world *w = *state;
    w->graph.records_max = 7;
    topic_world_fill(w, 0, 5);
    topic_world_fill(w, 1, 5);
    struct source *s = open_once(w);
    assert_int_equal(holders(s), 1); /* those that it does not know yet */
    assert_int_equal(read_epoch(s), 7);
    commit(w, s);
    assert_true(holders(s) == 1 && sources_count(&s, 1).lag == 3);
    topic_world_fill(w, 1, 2);
    assert_int_equal(read_epoch(s), 3);
    assert_true(holders(s) == 0 && s->ops->is_drained(s));
    source_close(s);
    s = open_once(w);
    assert_int_equal(read_epoch(s), 5);
    source_close(s);
}

static void another_script_goes_on_after_the_last_commit(void **state)
{
    struct topic_world *w = *state;
    topic_world_fill(w, 0, 5);
    struct source *s = open_once(w);
    assert_int_equal(read_epoch(s), 5);
    assert_true(source_keep(s, &w->options));
    assert_int_equal(read_epoch(s), 5);
    w->settings[1].text = "t";
    assert_false(source_keep(s, &w->options));
    source_close(s);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, topic_world_begin, topic_world_end)

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        TEST(once_ends_where_the_topic_ended_at_the_start),
        TEST(another_script_goes_on_after_the_last_commit),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
