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

struct marker marker_in_cluster(const struct share *share, const struct graph_output *output,
                                const char *name)
{
    return (struct marker){{output->label, &share->settings, name, .is_stopped = share->is_stopped},
                           settings_text(&output->settings, "mark_topic")};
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

int marker_read(const struct marker *m, bool is_fenced, struct mark *found, struct error *e)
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
    struct kafka_client *consumer = NULL;
    int rc = kafka_client_open(&consumer, &spec, e);
    rc = rc == 0 ? fetch(m, consumer, found, e) : rc;
    kafka_client_close(consumer);
    return rc;
}

enum kafka_outcome marker_commit(const struct marker *m, struct kafka_producer *producer,
                                 const struct mark *mark, struct error *e)
{
    OWNED char *text = mark_to_text(mark);
    rd_kafka_topic_partition_list_t *list = kafka.topic_partition_list_new(1);
    rd_kafka_topic_partition_t *only = kafka.topic_partition_list_add(list, m->topic, 0);
    only->offset = (int64_t)mark->epoch;
    only->metadata = text;
    only->metadata_size = strlen(text);
    rd_kafka_consumer_group_metadata_t *group =
        kafka.consumer_group_metadata_new(m->client.transactional_id);
    enum kafka_outcome outcome = kafka_producer_commit(producer, list, group, e);
    kafka.consumer_group_metadata_destroy(group);
    only->metadata = NULL; /* the list would free it */
    kafka.topic_partition_list_destroy(list);
    return outcome;
}

int marker_take(const struct marker *m, const struct share *share,
                const struct graph_output *output, struct error *e)
{
    const struct mark ours = {share_id(share), .rows = MARK_ALL_ROWS,
                              .id = settings_flag(&output->settings, "has_readers")};
    struct kafka_producer *p = NULL;
    rd_kafka_topic_t *unused = NULL;
    int rc = kafka_producer_open(&p, &m->client, e);
    rc = rc == 0 ? kafka_producer_topic(p, slice_of(m->topic), &unused, e) : rc;
    rc = rc == 0 ? kafka_producer_fence(p, e) : rc;
    rc = rc == 0 ? kafka_producer_begin(p, e) : rc;
    rc = rc != 0 || marker_commit(m, p, &ours, e) == KAFKA_DONE ? rc : e->code;
    kafka_producer_close(p);
    return rc;
}
