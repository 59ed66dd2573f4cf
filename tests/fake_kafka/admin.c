/* Requests of administration, whose answer is an event. The library does not repeat them. */
#include "client.h"

struct rd_kafka_NewTopic_s {
    struct topic *topic;
    int partitions;
    struct vector config;
    bool is_only_tried;
};

struct rd_kafka_AdminOptions_s {
    bool validates_only;
};

struct rd_kafka_topic_result_s {
    code_t code;
};

struct rd_kafka_ConfigEntry_s {
    struct kafka_option option;
};

struct rd_kafka_ConfigResource_s {
    struct topic *topic;
    code_t code;
    const rd_kafka_ConfigEntry_t **entries;
    size_t count;
};

struct rd_kafka_DeleteRecords_s {
    list_t *list;
};

static void post_answer(struct request *r)
{
    static const rd_kafka_event_type_t types[FAKE_REQUEST_KINDS] = {
        [FAKE_CREATE_TOPICS] = RD_KAFKA_EVENT_CREATETOPICS_RESULT,
        [FAKE_DESCRIBE_CONFIGS] = RD_KAFKA_EVENT_DESCRIBECONFIGS_RESULT,
        [FAKE_DELETE_RECORDS] = RD_KAFKA_EVENT_DELETERECORDS_RESULT,
    };
    fake_queue_post(r->queue, types[r->kind], r->code, r->result);
}

static void ask(rd_kafka_t *k, enum fake_request_kind kind, void (*serve)(struct request *),
                void *question, rd_kafka_queue_t *q)
{
    fake_send(k, &(struct request){kind, serve, post_answer, question,
                                   .retry_us = k->socket_timeout_us, .queue = q});
}

/* --- creating topics --- */

static rd_kafka_NewTopic_t *api_NewTopic_new(const char *name, int partitions, int replicas,
                                             char *reason, size_t size)
{
    (void)replicas, (void)size;
    *reason = '\0';
    return NEW(rd_kafka_NewTopic_t, fake_topic(name),
               .partitions = partitions > 0 ? partitions : 1);
}

static code_t api_NewTopic_set_config(rd_kafka_NewTopic_t *t, const char *name, const char *value)
{
    fake_option_set(&t->config, name, value);
    return 0;
}

static void api_NewTopic_destroy(rd_kafka_NewTopic_t *t)
{
    t->topic = NULL;
}

static rd_kafka_AdminOptions_t *api_AdminOptions_new(rd_kafka_t *k, rd_kafka_admin_op_t operation)
{
    check(k != NULL && operation == RD_KAFKA_ADMIN_OP_CREATETOPICS);
    return NEW(rd_kafka_AdminOptions_t, false);
}

static code_t api_AdminOptions_set_validate_only(rd_kafka_AdminOptions_t *options, int is_on,
                                                 char *reason, size_t size)
{
    (void)size;
    *reason = '\0';
    options->validates_only = is_on != 0;
    return 0;
}

static void api_AdminOptions_destroy(rd_kafka_AdminOptions_t *options)
{
    (void)options;
}

static void serve_create(struct request *r)
{
    const rd_kafka_NewTopic_t *t = r->question;
    code_t code = t->topic->count > 0 ? ERR(TOPIC_ALREADY_EXISTS) : 0;
    code = t->is_only_tried ? code : fake_topic_create(t->topic, t->partitions, &t->config);
    r->result = NEW(rd_kafka_topic_result_t *, NEW(rd_kafka_topic_result_t, code));
}

static void api_CreateTopics(rd_kafka_t *k, rd_kafka_NewTopic_t **all, size_t count,
                             const rd_kafka_AdminOptions_t *options, rd_kafka_queue_t *q)
{
    check(count == 1);
    all[0]->is_only_tried = options != NULL && options->validates_only;
    ask(k, FAKE_CREATE_TOPICS, serve_create, fake_copy(*all, sizeof **all), q);
}

static const rd_kafka_topic_result_t **api_CreateTopics_result_topics(const rd_kafka_event_t *event,
                                                                      size_t *count)
{
    *count = event->result != NULL;
    return event->result;
}

static code_t api_topic_result_error(const rd_kafka_topic_result_t *result)
{
    return result->code;
}

static const char *api_topic_result_error_string(const rd_kafka_topic_result_t *result)
{
    return result->code == 0 ? NULL : kafka.err2str(result->code);
}

/* --- their configuration --- */

static rd_kafka_ConfigResource_t *api_ConfigResource_new(rd_kafka_ResourceType_t type,
                                                         const char *name)
{
    check(type == RD_KAFKA_RESOURCE_TOPIC);
    return NEW(rd_kafka_ConfigResource_t, .topic = fake_topic(name));
}

static void api_ConfigResource_destroy(rd_kafka_ConfigResource_t *resource)
{
    resource->topic = NULL;
}

static void serve_configs(struct request *r)
{
    struct topic *t = r->question;
    rd_kafka_ConfigResource_t *found = NEW(rd_kafka_ConfigResource_t, .topic = t);
    r->result = NEW(rd_kafka_ConfigResource_t *, found);
    if (t->count == 0) {
        found->code = ERR(UNKNOWN_TOPIC_OR_PART);
        return;
    }
    found->entries = fake_zero(t->config.count, sizeof(void *));
    EACH (struct kafka_option, o, t->config) {
        found->entries[found->count++] = NEW(rd_kafka_ConfigEntry_t, *o);
    }
}

static void api_DescribeConfigs(rd_kafka_t *k, rd_kafka_ConfigResource_t **all, size_t count,
                                const rd_kafka_AdminOptions_t *options, rd_kafka_queue_t *q)
{
    check(count == 1 && options == NULL);
    ask(k, FAKE_DESCRIBE_CONFIGS, serve_configs, all[0]->topic, q);
}

static const rd_kafka_ConfigResource_t **
api_DescribeConfigs_result_resources(const rd_kafka_event_t *event, size_t *count)
{
    *count = event->result != NULL;
    return event->result;
}

static code_t api_ConfigResource_error(const rd_kafka_ConfigResource_t *resource)
{
    return resource->code;
}

static const rd_kafka_ConfigEntry_t **
api_ConfigResource_configs(const rd_kafka_ConfigResource_t *resource, size_t *count)
{
    *count = resource->count;
    return resource->entries;
}

static const char *api_ConfigEntry_name(const rd_kafka_ConfigEntry_t *entry)
{
    return entry->option.name;
}

static const char *api_ConfigEntry_value(const rd_kafka_ConfigEntry_t *entry)
{
    return entry->option.value;
}

/* --- deleting messages --- */

static rd_kafka_DeleteRecords_t *api_DeleteRecords_new(const list_t *list)
{
    return NEW(rd_kafka_DeleteRecords_t, fake_list_copy(list));
}

static void api_DeleteRecords_destroy(rd_kafka_DeleteRecords_t *records)
{
    records->list = NULL;
}

static void serve_trim(struct request *r)
{
    list_t *list = r->result = fake_list_copy(r->question);
    EACH_PARTITION (p, list) {
        const struct topic *t = fake_topic(p->topic);
        struct partition *log = fake_partition(t, p->partition);
        if (log == NULL) {
            p->err = ERR(UNKNOWN_TOPIC_OR_PART);
        } else if (strstr(fake_option(&t->config, "cleanup.policy", ""), "delete") == NULL) {
            p->err = ERR(POLICY_VIOLATION);
        } else {
            p->err = fake_log_trim(log, p->offset);
            p->offset = log->start;
        }
    }
}

static void api_DeleteRecords(rd_kafka_t *k, rd_kafka_DeleteRecords_t **all, size_t count,
                              const rd_kafka_AdminOptions_t *options, rd_kafka_queue_t *q)
{
    check(count == 1 && options == NULL);
    ask(k, FAKE_DELETE_RECORDS, serve_trim, all[0]->list, q);
}

static const list_t *api_DeleteRecords_result_offsets(const rd_kafka_event_t *event)
{
    return event->result;
}

void fake_install_admin(void)
{
    kafka.AdminOptions_new = api_AdminOptions_new;
    kafka.AdminOptions_set_validate_only = api_AdminOptions_set_validate_only;
    kafka.AdminOptions_destroy = api_AdminOptions_destroy;
    kafka.NewTopic_new = api_NewTopic_new;
    kafka.NewTopic_set_config = api_NewTopic_set_config;
    kafka.NewTopic_destroy = api_NewTopic_destroy;
    kafka.CreateTopics = api_CreateTopics;
    kafka.CreateTopics_result_topics = api_CreateTopics_result_topics;
    kafka.topic_result_error = api_topic_result_error;
    kafka.topic_result_error_string = api_topic_result_error_string;
    kafka.ConfigResource_new = api_ConfigResource_new;
    kafka.ConfigResource_destroy = api_ConfigResource_destroy;
    kafka.DescribeConfigs = api_DescribeConfigs;
    kafka.DescribeConfigs_result_resources = api_DescribeConfigs_result_resources;
    kafka.ConfigResource_error = api_ConfigResource_error;
    kafka.ConfigResource_configs = api_ConfigResource_configs;
    kafka.ConfigEntry_name = api_ConfigEntry_name;
    kafka.ConfigEntry_value = api_ConfigEntry_value;
    kafka.DeleteRecords_new = api_DeleteRecords_new;
    kafka.DeleteRecords_destroy = api_DeleteRecords_destroy;
    kafka.DeleteRecords = api_DeleteRecords;
    kafka.DeleteRecords_result_offsets = api_DeleteRecords_result_offsets;
}
