#include "pipeline/output/kafka/marker.h"

#include "base/text.h"
#include "pipeline/client/kafka_wait.h"

struct mark marker_parse(int64_t offset, struct slice metadata)
{
    return offset < 0 ? (struct mark){0} : mark_from_text(metadata, (uint64_t)offset);
}

char *marker_name(const char *job_name, const struct graph_output *output)
{
    return settings_flag(&output->settings, "has_readers")
               ? text_format("tidemill-stream:%s", output->target)
               : text_format("tidemill-%s/%s", job_name, output->target);
}

struct mark marker_of_cluster(const struct share *share, const struct graph_output *output)
{
    return (struct mark){share_id(share), .rows = MARK_ALL_ROWS,
                         .id = settings_flag(&output->settings, "has_readers")};
}

static int fetch(const struct marker *m, struct kafka_client *consumer, struct mark *found,
                 struct error *e)
{
    struct kafka_wait w = kafka_wait_begin(consumer, m->client.is_stopped, "read the mark");
    rd_kafka_topic_partition_list_t *list = kafka.topic_partition_list_new(1);
    const rd_kafka_topic_partition_t *only = kafka.topic_partition_list_add(list, m->topic, 0);
    rd_kafka_resp_err_t code = 0;
    do {
        code = kafka.committed(kafka_client_handle(consumer), list, kafka_wait_request_ms(&w));
        code = code == 0 ? only->err : code;
    } while (kafka_wait_again(&w, code));
    *found = marker_parse(only->offset, (struct slice){only->metadata, only->metadata_size});
    kafka.topic_partition_list_destroy(list);
    return kafka_wait_end(&w, code, e);
}

static int open_consumer(const struct marker *m, bool is_fenced, struct kafka_client **consumer,
                         struct error *e)
{
    const struct kafka_option fixed[] = {
        {"group.id", m->client.transactional_id},
        {"enable.auto.commit", "false"},
        {"isolation.level", is_fenced ? "read_committed" : "read_uncommitted"},
        {NULL, NULL},
    };
    const struct kafka_client_spec spec = {
        .type = RD_KAFKA_CONSUMER,
        .label = m->client.label,
        .settings = m->client.settings,
        .fixed = fixed,
        .is_quiet = true,
    };
    return kafka_client_open(consumer, &spec, e);
}

int marker_read(const struct marker *m, bool is_fenced, struct mark *found, struct error *e)
{
    struct kafka_client *consumer = NULL;
    int rc = open_consumer(m, is_fenced, &consumer, e);
    rc = rc == 0 ? fetch(m, consumer, found, e) : rc;
    kafka_client_close(consumer);
    return rc;
}

/* @owns the caller, through destroy_list */
static rd_kafka_topic_partition_list_t *list_of(const struct marker *m, const struct mark *mark)
{
    char *text = mark_to_text(mark);
    rd_kafka_topic_partition_list_t *list = kafka.topic_partition_list_new(1);
    rd_kafka_topic_partition_t *only = kafka.topic_partition_list_add(list, m->topic, 0);
    only->offset = (int64_t)mark->epoch;
    only->metadata = text;
    only->metadata_size = strlen(text);
    return list;
}

static void destroy_list(rd_kafka_topic_partition_list_t *list)
{
    memory_free(list->elems[0].metadata);
    list->elems[0].metadata = NULL;
    kafka.topic_partition_list_destroy(list);
}

static int put(const struct marker *m, struct kafka_client *consumer, const struct mark *mark,
               struct error *e)
{
    struct kafka_wait w = kafka_wait_begin(consumer, m->client.is_stopped, "write the mark");
    rd_kafka_topic_partition_list_t *list = list_of(m, mark);
    rd_kafka_queue_t *queue = kafka.queue_new(kafka_client_handle(consumer));
    rd_kafka_resp_err_t code =
        kafka.commit_queue(kafka_client_handle(consumer), list, queue, NULL, NULL);
    for (bool waits = code == 0; waits;) {
        rd_kafka_event_t *event = kafka.queue_poll(queue, KAFKA_STEP_MS);
        code = event == NULL ? RD_KAFKA_RESP_ERR__TIMED_OUT : kafka.event_error(event);
        waits = event == NULL && kafka_wait_again(&w, code);
        kafka.event_destroy(event);
    }
    kafka.queue_destroy(queue);
    destroy_list(list);
    return kafka_wait_end(&w, code, e);
}

int marker_write(const struct marker *m, const struct mark *mark, struct error *e)
{
    struct kafka_client *consumer = NULL;
    int rc = open_consumer(m, false, &consumer, e);
    rc = rc == 0 ? put(m, consumer, mark, e) : rc;
    kafka_client_close(consumer);
    return rc;
}

enum kafka_outcome marker_commit(const struct marker *m, struct kafka_producer *producer,
                                 const struct mark *mark, struct error *e)
{
    rd_kafka_topic_partition_list_t *list = list_of(m, mark);
    rd_kafka_consumer_group_metadata_t *group =
        kafka.consumer_group_metadata_new(m->client.transactional_id);
    enum kafka_outcome outcome = kafka_producer_commit(producer, list, group, e);
    kafka.consumer_group_metadata_destroy(group);
    destroy_list(list);
    return outcome;
}
