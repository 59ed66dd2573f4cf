/* Goal: successors can find out who had a shard. Method: a mock cluster. */
#include "cluster/owners.h"
#include "cluster_world.h"

static void a_claim_names_the_instance_for_its_shards_only(void **state)
{
    struct cluster_world *w = *state;
    struct group g;
    assert_int_equal(group_open(&g, &w->share, &w->error), 0);
    g.shards = 1 << 1;
    assert_int_equal(owners_claim(&g, w->assignment.logs->items, &w->error), 0);
    rd_kafka_topic_partition_list_t *list = kafka.topic_partition_list_new(2);
    const rd_kafka_topic_partition_t *other = kafka.topic_partition_list_add(list, g.topic, 0);
    const rd_kafka_topic_partition_t *ours = kafka.topic_partition_list_add(list, g.topic, 1);
    assert_int_equal(group_read_offsets(&g, list, &w->error), 0);
    assert_int_equal(other->metadata_size, 0);
    assert_true(slice_is((struct slice){ours->metadata, ours->metadata_size}, "me"));
    kafka.topic_partition_list_destroy(list);
    group_close(&g);
}

static rd_kafka_resp_err_t know_no_topic(rd_kafka_t *handle, int wants_all, rd_kafka_topic_t *only,
                                         const struct rd_kafka_metadata **found, int timeout_ms)
{
    (void)handle, (void)wants_all, (void)only, (void)found, (void)timeout_ms;
    return RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART;
}

static void a_deleted_topic_is_left_to_the_next_attempt(void **state)
{
    struct cluster_world *w = *state;
    struct kafka_producer *p = NULL;
    const struct group g = {&w->share, w->assignment.logs->items[0].topic,
                            .admin.is_stopped = w->share.is_stopped};
    __typeof__(kafka.metadata) real = kafka.metadata;
    kafka.metadata = know_no_topic;
    int rc = owners_fence(&g, "me", (struct kafka_producer_spec){0}, &p, &w->error);
    kafka.metadata = real;
    assert_int_equal(rc, MILL_EDOWN);
}

TEST_SUITE()
{
    const struct CMUnitTest tests[] = {
        CLUSTER_TEST(a_claim_names_the_instance_for_its_shards_only),
        CLUSTER_TEST(a_deleted_topic_is_left_to_the_next_attempt),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
