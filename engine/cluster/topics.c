#include "cluster/topics.h"

#include <stdlib.h>

#include "base/text.h"

#define REASON_BYTES_MAX 256

const struct kafka_option topics_trimmed_config[] = {
    {"cleanup.policy", "delete"},
    {"max.message.bytes", TEXT_OF(LIMIT_CLUSTER_MESSAGE_BYTES)},
    {"retention.bytes", "-1"},
    {"retention.ms", "-1"},
    {"segment.bytes", TEXT_OF(LIMIT_CLUSTER_MESSAGE_BYTES)},
    {NULL, NULL},
};

int admin_open(struct admin *a, const struct share *share, struct error *e)
{
    const struct kafka_option fixed[] = {{"enable.auto.commit", "false"},
                                         {"group.id", share->prefix},
                                         {"isolation.level", "read_uncommitted"},
                                         {NULL, NULL}};
    const struct kafka_client_spec spec = {RD_KAFKA_CONSUMER, share->label, &share->settings,
                                           .fixed = fixed, .is_quiet = true};
    *a = (struct admin){NULL, share->is_stopped};
    return kafka_client_open(&a->client, &spec, e);
}

/* --- requests whose answer is an event --- */

struct admin_request admin_begin(const struct admin *a, const char *action)
{
    rd_kafka_t *handle = kafka_client_handle(a->client);
    return (struct admin_request){kafka_wait_begin(a->client, a->is_stopped, action), handle,
                                  kafka.queue_new(handle), NULL};
}

int admin_wait(struct admin_request *r, struct error *e)
{
    do {
        r->answer = kafka.queue_poll(r->queue, KAFKA_STEP_MS);
    } while (r->answer == NULL && kafka_wait_again(&r->wait, RD_KAFKA_RESP_ERR__TIMED_OUT));
    return kafka_wait_end(
        &r->wait, r->answer == NULL ? RD_KAFKA_RESP_ERR__TIMED_OUT : kafka.event_error(r->answer),
        e);
}

void admin_end(struct admin_request *r)
{
    kafka.event_destroy(r->answer);
    kafka.queue_destroy(r->queue);
}

/* Check the answer for one topic of a request. Brokers learn of a new topic at different times. */
static int judge(const struct admin_request *r, rd_kafka_resp_err_t code, const char *reason,
                 struct error *e)
{
    if (code == 0 || code == RD_KAFKA_RESP_ERR_TOPIC_ALREADY_EXISTS) {
        return 0;
    }
    bool passes = kafka_error_is_temporary(code) || code == RD_KAFKA_RESP_ERR_NOT_CONTROLLER ||
                  code == RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART;
    return error_set(e, passes ? MILL_EDOWN : MILL_EREFUSED, "cannot %s: %s", r->wait.action,
                     reason != NULL ? reason : kafka.err2str(code));
}

/* --- creating --- */

/* @param count  out: 0 if the topic does not exist */
static rd_kafka_resp_err_t ask_for_partitions(const struct kafka_wait *w, const char *name,
                                              int *count)
{
    rd_kafka_t *handle = kafka_client_handle(w->client);
    rd_kafka_topic_t *topic = kafka.topic_new(handle, name, NULL);
    if (topic == NULL) {
        return kafka.last_error();
    }
    const struct rd_kafka_metadata *found = NULL;
    rd_kafka_resp_err_t code = kafka.metadata(handle, 0, topic, &found, kafka_wait_request_ms(w));
    if (code == 0) {
        code = found->topic_cnt == 1 ? found->topics[0].err : RD_KAFKA_RESP_ERR__BAD_MSG;
        *count = code == 0 ? found->topics[0].partition_cnt : 0;
        kafka.metadata_destroy(found);
    }
    kafka.topic_destroy(topic);
    return code == RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART ? 0 : code;
}

static int count_partitions(const struct admin *a, const char *name, bool must_exist, int *count,
                            struct error *e)
{
    OWNED char *action = text_format("reach the topic %s", name);
    struct kafka_wait w = kafka_wait_begin(a->client, a->is_stopped, action);
    rd_kafka_resp_err_t code = 0;
    do {
        code = ask_for_partitions(&w, name, count);
        if (code == 0 && *count == 0 && must_exist) {
            code = RD_KAFKA_RESP_ERR_LEADER_NOT_AVAILABLE;
        }
    } while (kafka_wait_again(&w, code));
    return kafka_wait_end(&w, code, e);
}

int topics_add_partitions(const struct admin *a, const char *topic,
                          rd_kafka_topic_partition_list_t *list, struct error *e)
{
    int count = 0;
    int rc = count_partitions(a, topic, false, &count, e);
    for (int i = 0; i < count && rc == 0; i++) {
        kafka.topic_partition_list_add(list, topic, i);
    }
    return rc;
}

/* @param is_free  NULL: create the topic. Otherwise only validate; out: whether creating would
 * succeed */
static int create(const struct admin *a, const struct topic_spec *spec, bool *is_free,
                  struct error *e)
{
    char reason[REASON_BYTES_MAX];
    OWNED char *action = text_format("create the topic %s", spec->name);
    rd_kafka_NewTopic_t *topic =
        kafka.NewTopic_new(spec->name, spec->partitions, spec->replicas > 0 ? spec->replicas : -1,
                           reason, sizeof reason);
    if (topic == NULL) {
        return error_set(e, MILL_EREFUSED, "cannot %s: %s", action, reason);
    }
    for (const struct kafka_option *o = spec->config; o != NULL && o->name != NULL; o++) {
        kafka.NewTopic_set_config(topic, o->name, o->value);
    }
    struct admin_request r = admin_begin(a, action);
    rd_kafka_AdminOptions_t *options =
        kafka.AdminOptions_new(r.handle, RD_KAFKA_ADMIN_OP_CREATETOPICS);
    (void)kafka.AdminOptions_set_validate_only(options, is_free != NULL, reason, sizeof reason);
    kafka.CreateTopics(r.handle, &topic, 1, options, r.queue);
    kafka.AdminOptions_destroy(options);
    kafka.NewTopic_destroy(topic);
    int rc = admin_wait(&r, e);
    size_t count = 0;
    const rd_kafka_topic_result_t **all =
        rc == 0 ? kafka.CreateTopics_result_topics(r.answer, &count) : NULL;
    if (count > 0) {
        rc = judge(&r, kafka.topic_result_error(*all), kafka.topic_result_error_string(*all), e);
    }
    if (is_free != NULL) {
        *is_free = count > 0 && kafka.topic_result_error(*all) == 0;
    }
    admin_end(&r);
    return rc;
}

int topics_create(const struct admin *a, const struct topic_spec *spec, struct error *e)
{
    int count = 0;
    int rc = count_partitions(a, spec->name, false, &count, e);
    if (rc == 0 && count == 0) {
        rc = create(a, spec, NULL, e);
        rc = rc == 0 ? count_partitions(a, spec->name, true, &count, e) : rc;
    }
    if (rc == 0 && count != spec->partitions) {
        return error_set(e, MILL_EREFUSED,
                         "the topic %s must have %d partitions, not %d; if it is empty, or the "
                         "brokers have created it in place of a deleted one, stop all instances, "
                         "keep their data directories, and delete it",
                         spec->name, spec->partitions, count);
    }
    return rc;
}

int topics_confirm(const struct admin *a, const struct topic_spec *spec, struct error *e)
{
    int count = 0;
    bool is_free = false;
    int rc = count_partitions(a, spec->name, false, &count, e);
    if (rc == 0 && count == 0) {
        rc = create(a, spec, &is_free, e);
        rc = rc == 0 && !is_free ? count_partitions(a, spec->name, true, &count, e) : rc;
    }
    return rc == 0 && count < spec->partitions
               ? error_set(e, MILL_ENOENT, "the topic %s was deleted", spec->name)
               : rc;
}

/* --- retention --- */

static int read_retention(const struct admin_request *r, const char *topic, int64_t *deletes_ms,
                          struct error *e)
{
    size_t count = 0;
    const rd_kafka_ConfigResource_t **all =
        kafka.DescribeConfigs_result_resources(r->answer, &count);
    if (count == 0) {
        return kafka_wait_end(&r->wait, RD_KAFKA_RESP_ERR__BAD_MSG, e);
    }
    int rc = judge(r, kafka.ConfigResource_error(*all), NULL, e);
    const char *policy = kafka_config_value(*all, "cleanup.policy");
    if (rc == 0 && strcmp(policy, "compact") != 0) {
        return error_set(e, MILL_EREFUSED,
                         "the topic %s has cleanup.policy=%s, so it would lose states; set "
                         "cleanup.policy=compact",
                         topic, policy);
    }
    *deletes_ms = strtoll(kafka_config_value(*all, "delete.retention.ms"), NULL, 10);
    return rc;
}

int topics_read_retention(const struct admin *a, const char *topic, int64_t *deletes_ms,
                          struct error *e)
{
    OWNED char *action = text_format("read the configuration of the topic %s", topic);
    rd_kafka_ConfigResource_t *resource = kafka.ConfigResource_new(RD_KAFKA_RESOURCE_TOPIC, topic);
    struct admin_request r = admin_begin(a, action);
    kafka.DescribeConfigs(r.handle, &resource, 1, NULL, r.queue);
    kafka.ConfigResource_destroy(resource);
    int rc = admin_wait(&r, e);
    rc = rc == 0 ? read_retention(&r, topic, deletes_ms, e) : rc;
    admin_end(&r);
    return rc;
}

/* --- offsets --- */

static rd_kafka_resp_err_t ask_for_ends(const struct kafka_wait *w, int64_t which,
                                        rd_kafka_topic_partition_list_t *list)
{
    for (int i = 0; i < list->cnt; i++) {
        list->elems[i].offset = which;
        list->elems[i].err = 0;
    }
    rd_kafka_resp_err_t code =
        kafka.offsets_for_times(kafka_client_handle(w->client), list, kafka_wait_request_ms(w));
    for (int i = 0; i < list->cnt && code == 0; i++) {
        bool is_known = list->elems[i].err == 0 && list->elems[i].offset >= 0;
        code = is_known ? 0 : RD_KAFKA_RESP_ERR_OFFSET_NOT_AVAILABLE;
    }
    return code;
}

static int find_ends(const struct admin *a, int64_t which, rd_kafka_topic_partition_list_t *list,
                     struct error *e)
{
    struct kafka_wait w = kafka_wait_begin(a->client, a->is_stopped, "find the ends of topics");
    rd_kafka_resp_err_t code = 0;
    do {
        code = list->cnt > 0 ? ask_for_ends(&w, which, list) : 0;
    } while (kafka_wait_again(&w, code));
    return kafka_wait_end(&w, code, e);
}

int topics_find_ends(const struct admin *a, rd_kafka_topic_partition_list_t *list, struct error *e)
{
    return find_ends(a, RD_KAFKA_OFFSET_END, list, e);
}

int topics_find_starts(const struct admin *a, rd_kafka_topic_partition_list_t *list,
                       struct error *e)
{
    return find_ends(a, RD_KAFKA_OFFSET_BEGINNING, list, e);
}

int topics_read_offsets(const struct admin *a, rd_kafka_topic_partition_list_t *list,
                        struct error *e)
{
    struct kafka_wait w = kafka_wait_begin(a->client, a->is_stopped, "read the group's offsets");
    rd_kafka_resp_err_t code = 0;
    do {
        code = kafka.committed(kafka_client_handle(a->client), list, kafka_wait_request_ms(&w));
    } while (kafka_wait_again(&w, code));
    return kafka_wait_end(&w, code, e);
}

int topics_trim(const struct admin *a, const rd_kafka_topic_partition_list_t *list, struct error *e)
{
    OWNED char *action = text_format("delete old messages of the topic %s", list->elems[0].topic);
    rd_kafka_DeleteRecords_t *records = kafka.DeleteRecords_new(list);
    struct admin_request r = admin_begin(a, action);
    kafka.DeleteRecords(r.handle, &records, 1, NULL, r.queue);
    kafka.DeleteRecords_destroy(records);
    int rc = admin_wait(&r, e);
    const rd_kafka_topic_partition_list_t *all =
        rc == 0 ? kafka.DeleteRecords_result_offsets(r.answer) : NULL;
    for (int i = 0; rc == 0 && i < all->cnt; i++) {
        rc = judge(&r, all->elems[i].err, NULL, e);
    }
    admin_end(&r);
    return rc;
}
