/* Topics, writing and reading, without transactions. */
#include "contract.h"

static void expect_config(const struct peer *p, const char *name, const char *wanted)
{
    rd_kafka_ConfigResource_t *asked =
        kafka.ConfigResource_new(RD_KAFKA_RESOURCE_TOPIC, venue.name);
    kafka.DescribeConfigs(p->k, &asked, 1, NULL, p->queue);
    kafka.ConfigResource_destroy(asked);
    rd_kafka_event_t *event = await_event(p);
    size_t count = 0;
    const rd_kafka_ConfigResource_t *topic = *kafka.DescribeConfigs_result_resources(event, &count);
    const char *found = kafka.err2name(kafka.ConfigResource_error(topic));
    const rd_kafka_ConfigEntry_t **all = kafka.ConfigResource_configs(topic, &count);
    for (size_t i = 0; i < count; i++) {
        if (strcmp(kafka.ConfigEntry_name(all[i]), name) == 0) {
            found = kafka.ConfigEntry_value(all[i]);
        }
    }
    EXPECT_TEXT(found, wanted);
    kafka.event_destroy(event);
}

static code_t trim(const struct peer *p, int64_t offset)
{
    rd_kafka_DeleteRecords_t *records = kafka.DeleteRecords_new(list_of(0, offset, NULL));
    kafka.DeleteRecords(p->k, &records, 1, NULL, p->queue);
    kafka.DeleteRecords_destroy(records);
    rd_kafka_event_t *event = await_event(p);
    EXPECT(kafka.event_error(event), 0);
    code_t code = kafka.DeleteRecords_result_offsets(event)->elems->err;
    kafka.event_destroy(event);
    return code;
}

CASE(a_topic_is_created_once_with_its_configuration)
{
    EXPECT(create_topic(3, OPTIONS("cleanup.policy", "compact")), 0);
    EXPECT(create_topic(5, NULL), ERR(TOPIC_ALREADY_EXISTS));
    struct peer *p = open_consumer(NEAR, NULL);
    EXPECT(count_partitions(p), 3);
    expect_config(p, "cleanup.policy", "compact");
    expect_config(p, "delete.retention.ms", "86400000");
    expect_config(p, "max.message.bytes", "1048588");
}

static code_t try_creation(const struct peer *p)
{
    char reason[100];
    rd_kafka_NewTopic_t *t = kafka.NewTopic_new(venue.name, 1, -1, reason, sizeof reason);
    rd_kafka_AdminOptions_t *options = kafka.AdminOptions_new(p->k, RD_KAFKA_ADMIN_OP_CREATETOPICS);
    EXPECT(kafka.AdminOptions_set_validate_only(options, 1, reason, sizeof reason), 0);
    kafka.CreateTopics(p->k, &t, 1, options, p->queue);
    kafka.AdminOptions_destroy(options);
    kafka.NewTopic_destroy(t);
    rd_kafka_event_t *event = await_event(p);
    EXPECT(kafka.event_error(event), 0);
    code_t code = kafka.topic_result_error(*kafka.CreateTopics_result_topics(event, &(size_t){0}));
    kafka.event_destroy(event);
    return code;
}

CASE(a_creation_that_is_only_validated_creates_nothing)
{
    struct peer *p = open_consumer(NEAR, NULL);
    EXPECT(try_creation(p), 0);
    EXPECT(create_topic(1, NULL), 0);
    EXPECT(try_creation(p), ERR(TOPIC_ALREADY_EXISTS));
}

CASE(a_missing_topic_is_named_as_such)
{
    struct peer *p = open_consumer(NEAR, OPTIONS("group.id", venue.name));
    EXPECT(count_partitions(p), -ERR(UNKNOWN_TOPIC_OR_PART));
    expect_config(p, "cleanup.policy", "UNKNOWN_TOPIC_OR_PART");
    EXPECT_TEXT(committed(p), "none");
    EXPECT(commit(p, 1, NULL), ERR(UNKNOWN_TOPIC_OR_PART));
    EXPECT(kafka.offsets_for_times(p->k, list_of(0, RD_KAFKA_OFFSET_END, NULL), WAIT_MS),
           ERR(_UNKNOWN_PARTITION));
}

CASE(messages_come_in_order_from_any_offset)
{
    create_topic(1, NULL);
    struct peer *writer = open_producer(NEAR, NULL);
    struct peer *reader = open_consumer(NEAR, NULL);
    EXPECT_TEXT(read_log(reader, RD_KAFKA_OFFSET_BEGINNING, 0), "end:0");
    EXPECT(put(writer, "a", "1"), 0);
    EXPECT(put(writer, "b", ""), 0);
    EXPECT(put(writer, "c", NULL), 0);
    EXPECT(writer->delivered_offset, 2);
    EXPECT_TEXT(read_log(reader, 0, 3), "0:a=1 1:b= 2:c end:3");
    EXPECT_TEXT(read_log(reader, 2, 3), "2:c end:3");
    EXPECT_TEXT(read_log(reader, 3, 3), "end:3");
    EXPECT_TEXT(read_log(reader, 4, 3), "_AUTO_OFFSET_RESET");
}

CASE(a_message_keeps_its_time_and_headers_and_goes_where_its_key_says)
{
    create_topic(4, NULL);
    struct peer *writer = open_producer(NEAR, NULL);
    struct peer *reader = open_consumer(NEAR, NULL);
    char key = 'a';
    while (kafka.msg_partitioner_murmur2(NULL, &key, 1, 4, NULL, NULL) != 0) {
        key++;
    }
    rd_kafka_headers_t *headers = kafka.headers_new(0);
    kafka.header_add(headers, "name", -1, "value", -1);
    EXPECT(kafka.producev(writer->k, RD_KAFKA_VTYPE_RKT, writer->topic, RD_KAFKA_VTYPE_MSGFLAGS,
                          RD_KAFKA_MSG_F_COPY, RD_KAFKA_VTYPE_KEY, &key, sizeof key,
                          RD_KAFKA_VTYPE_HEADERS, headers, RD_KAFKA_VTYPE_TIMESTAMP, INT64_C(5000),
                          RD_KAFKA_VTYPE_END),
           0);
    EVENTUALLY(offset_at(reader, RD_KAFKA_OFFSET_END) == 1);
    EXPECT(offset_at(reader, 5000), 0);
    EXPECT(offset_at(reader, 5001), RD_KAFKA_OFFSET_END);
    start_reading(reader, 0);
    rd_kafka_message_t *m = kafka.consume_queue(reader->queue, WAIT_MS);
    const char *name = NULL;
    const void *value = NULL;
    check(m->rkt == reader->topic);
    EXPECT(kafka.message_timestamp(m, NULL), 5000);
    EXPECT(kafka.message_headers(m, &headers), 0);
    EXPECT(kafka.header_get_all(headers, 0, &name, &value, &(size_t){0}), 0);
    EXPECT_TEXT(name, "name");
    EXPECT_TEXT(value, "value");
    kafka.message_destroy(m);
}

static void count_news(rd_kafka_t *k, void *count)
{
    (void)k;
    ++*(atomic_int *)count;
}

CASE(a_queue_announces_news_and_drops_those_of_a_stopped_partition)
{
    create_topic(1, NULL);
    struct peer *reader = open_consumer(NEAR, OPTIONS("enable.partition.eof", "false"));
    atomic_int news = 0;
    kafka.queue_cb_event_enable(reader->queue, count_news, &news);
    start_reading(reader, 0);
    EXPECT(put(open_producer(NEAR, NULL), "a", "1"), 0);
    EVENTUALLY(atomic_load(&news) > 0);
    stop_reading(reader);
    check(kafka.consume_queue(reader->queue, STEP_MS) == NULL);
    kafka.queue_cb_event_enable(reader->queue, NULL, NULL);
}

CASE(a_yield_ends_the_next_wait)
{
    struct peer *p = open_consumer(NEAR, NULL);
    kafka.queue_yield(p->queue);
    check(kafka.queue_poll(p->queue, -1) == NULL);
}

CASE(deleted_messages_are_out_of_range)
{
    create_topic(1, NULL);
    struct peer *writer = open_producer(NEAR, NULL);
    struct peer *reader = open_consumer(NEAR, NULL);
    EXPECT(put(writer, "a", "1"), 0);
    EXPECT(put(writer, "b", "2"), 0);
    EXPECT(trim(writer, 3), ERR(OFFSET_OUT_OF_RANGE));
    EXPECT(trim(writer, 1), 0);
    EXPECT(trim(writer, 0), 0);
    int64_t low = 0;
    int64_t high = 0;
    EXPECT(kafka.query_watermark_offsets(reader->k, venue.name, 0, &low, &high, WAIT_MS), 0);
    EXPECT(low, 1);
    EXPECT(high, 2);
    EXPECT_TEXT(read_log(reader, 0, 2), "_AUTO_OFFSET_RESET");
    EXPECT_TEXT(read_log(reader, RD_KAFKA_OFFSET_BEGINNING, 2), "1:b=2 end:2");
}

CASE(a_topic_refuses_what_its_configuration_forbids)
{
    create_topic(1, OPTIONS("cleanup.policy", "compact", "max.message.bytes", "1000"));
    OWNED char *large = text_format("%2000d", 1);
    EXPECT(put(open_producer(NEAR, NULL), NULL, "1"), ERR(INVALID_RECORD));
    EXPECT(put(open_producer(NEAR, NULL), "a", large), ERR(MSG_SIZE_TOO_LARGE));
    EXPECT(trim(open_consumer(NEAR, NULL), 0), ERR(POLICY_VIOLATION));
}

/* A broker cleans only segments that are closed, so messages must keep coming. */
static bool is_cleaned(struct peer *writer, struct peer *reader)
{
    EXPECT(put(writer, "filler", ""), 0);
    venue.let_compact();
    const char *log = read_log(reader, 0, 0);
    check(strstr(log, "2:a=2 ") != NULL);
    return text_starts_with(log, "2:a=2 ") && strstr(log, ":b") == NULL;
}

CASE(compaction_keeps_the_last_value_and_drops_tombstones)
{
    create_topic(1, OPTIONS("cleanup.policy", "compact", "delete.retention.ms", "2000",
                            "segment.ms", "100", "min.cleanable.dirty.ratio", "0"));
    struct peer *writer = open_producer(NEAR, NULL);
    struct peer *reader = open_consumer(NEAR, NULL);
    EXPECT(put(writer, "a", "1"), 0);
    EXPECT(put(writer, "b", "1"), 0);
    EXPECT(put(writer, "a", "2"), 0);
    EXPECT(put(writer, "b", NULL), 0);
    EVENTUALLY(is_cleaned(writer, reader));
    EXPECT(offset_at(reader, RD_KAFKA_OFFSET_BEGINNING), 0);
}

CASE(a_message_is_written_once_if_its_answer_is_lost_or_it_is_late)
{
    create_topic(1, NULL);
    struct peer *writer = open_producer(FAR, NULL);
    EXPECT(put(writer, "a", "1"), 0);
    venue.trap(FAKE_PRODUCE, true);
    EXPECT(put(writer, "b", "2"), 0);
    EXPECT(writer->delivered_offset, 1);
    venue.trap(FAKE_PRODUCE, false);
    EXPECT(put(writer, "c", "3"), 0);
    EXPECT(put(writer, "d", "4"), 0);
    venue.release();
    EXPECT_TEXT(read_log(open_consumer(NEAR, NULL), 0, 4), "0:a=1 1:b=2 2:c=3 3:d=4 end:4");
}

CASE(calls_fail_without_brokers_and_work_when_they_are_back)
{
    create_topic(1, NULL);
    venue.set_cut_off(true);
    struct peer *p = open_consumer(FAR, OPTIONS("group.id", venue.name));
    const rd_kafka_metadata_t *found = NULL;
    EXPECT(kafka.metadata(p->k, 0, p->topic, &found, 300), ERR(_TRANSPORT));
    EXPECT(kafka.committed(p->k, list_of(0, 0, NULL), 300), ERR(_TIMED_OUT));
    check(kafka_error_is_temporary(kafka.offsets_for_times(p->k, list_of(0, 0, NULL), 300)));
    venue.set_cut_off(false);
    EXPECT(count_partitions(p), 1);
}

static void note_first_code(rd_kafka_message_t *m, void *context)
{
    code_t *code = context;
    *code = *code != 0 ? *code : m->err;
}

CASE(a_deleted_topic_takes_its_messages_and_offsets_along)
{
    create_topic(1, NULL);
    struct peer *reader = open_consumer(NEAR, NULL);
    struct peer *polling = open_consumer(NEAR, NULL);
    struct peer *group = open_consumer(NEAR, OPTIONS("group.id", venue.name));
    EXPECT(put(open_producer(NEAR, NULL), "a", "1"), 0);
    EVENTUALLY(commit(group, 1, "x") == 0);
    EXPECT_TEXT(read_log(reader, 0, 1), "0:a=1 end:1");
    EXPECT_TEXT(read_log(polling, 0, 1), "0:a=1 end:1");
    venue.delete_topic(venue.name);
    code_t code = 0;
    EVENTUALLY(kafka.consume_callback_queue(reader->queue, 0, note_first_code, &code) > 0 &&
               code != 0);
    EXPECT(code, ERR(_UNKNOWN_PARTITION));
    check(kafka.consume_queue(polling->queue, 1000) == NULL); /* this call hides it */
    EVENTUALLY(strcmp(committed(group), "none") == 0);
    EXPECT(create_topic(1, NULL), 0);
    EXPECT_TEXT(read_log(open_consumer(NEAR, NULL), 1, 1), "_AUTO_OFFSET_RESET");
}
