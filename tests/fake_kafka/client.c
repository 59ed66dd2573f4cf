/* Configurations, clients, handles of topics, and errors. */
#include "client.h"

#include <stdio.h>

/* --- configurations --- */

static rd_kafka_conf_t *api_conf_new(void)
{
    return fake_zero(1, sizeof(rd_kafka_conf_t));
}

static void api_conf_destroy(rd_kafka_conf_t *conf)
{
    REQUIRE(!conf->is_taken, "a configuration is destroyed, or given to a client, once");
    conf->is_taken = true;
}

static rd_kafka_conf_res_t api_conf_set(rd_kafka_conf_t *conf, const char *name, const char *value,
                                        char *reason, size_t size)
{
    (void)size;
    *reason = '\0';
    fake_option_set(&conf->options, name, value == NULL ? "" : value);
    return RD_KAFKA_CONF_OK;
}

static rd_kafka_conf_res_t api_conf_get(const rd_kafka_conf_t *conf, const char *name, char *value,
                                        size_t *size)
{
    const char *found = fake_option(&conf->options, name, NULL);
    if (found == NULL) {
        return RD_KAFKA_CONF_UNKNOWN;
    }
    *size = (size_t)snprintf(value, *size, "%s", found) + 1;
    return RD_KAFKA_CONF_OK;
}

static void api_conf_set_opaque(rd_kafka_conf_t *conf, void *opaque)
{
    conf->opaque = opaque;
}

static void api_conf_set_events(rd_kafka_conf_t *conf, int events)
{
    conf->events = events;
}

static void api_conf_set_log_cb(rd_kafka_conf_t *conf, __typeof__(conf->log) log)
{
    conf->log = log;
}

static void api_conf_set_dr_msg_cb(rd_kafka_conf_t *conf, __typeof__(conf->on_delivery) call)
{
    conf->on_delivery = call;
}

static void api_conf_set_throttle_cb(rd_kafka_conf_t *conf,
                                     void (*call)(rd_kafka_t *, const char *, int32_t, int, void *))
{
    (void)conf, (void)call; /* there are no quotas */
}

static code_t api_conf_interceptor_add_on_new(rd_kafka_conf_t *conf, const char *name,
                                              rd_kafka_interceptor_f_on_new_t *call, void *context)
{
    (void)name;
    check(conf->on_new == NULL);
    conf->on_new = call;
    conf->new_context = context;
    return 0;
}

static code_t api_interceptor_add_on_request_sent(rd_kafka_t *k, const char *name,
                                                  __typeof__(k->on_request) call, void *context)
{
    (void)name;
    k->on_request = call;
    k->request_context = context;
    return 0;
}

static code_t api_interceptor_add_on_response_received(rd_kafka_t *k, const char *name,
                                                       __typeof__(k->on_reply) call, void *context)
{
    (void)name;
    k->on_reply = call;
    k->reply_context = context;
    return 0;
}

/* --- clients --- */

int64_t fake_client_us(const rd_kafka_t *k, const char *option, int64_t default_ms)
{
    return fake_option_number(&k->conf->options, option, default_ms) * MS;
}

bool fake_client_has(const rd_kafka_t *k, const char *option, const char *value)
{
    return strcmp(fake_option(&k->conf->options, option, ""), value) == 0;
}

static rd_kafka_t *api_new(rd_kafka_type_t type, rd_kafka_conf_t *conf, char *reason, size_t size)
{
    api_conf_destroy(conf);
    rd_kafka_t *k = NEW(rd_kafka_t, {fake.host.process(), false}, fake.clients.count, .conf = conf);
    check(k->life.process < FAKE_PROCESSES_MAX);
    fake_push(&fake.clients, k);
    k->reads_committed = !fake_client_has(k, "isolation.level", "read_uncommitted");
    k->socket_timeout_us = fake_client_us(k, "socket.timeout.ms", 60000);
    k->backoff_us = fake_client_us(k, "retry.backoff.ms", 100);
    for (int i = 0; i < ROUTES; i++) {
        fake_connection_init(&k->connections[i], k);
    }
    const char *group = fake_option(&conf->options, "group.id", "");
    TRACE("process %u client %u: a new %s %s", k->life.process, k->number,
          type == RD_KAFKA_PRODUCER ? "producer" : "consumer",
          fake_option(&conf->options, "transactional.id", group));
    if (type == RD_KAFKA_PRODUCER) {
        fake_producer_open(k);
    } else {
        fake_consumer_open(k);
    }
    if (type == RD_KAFKA_CONSUMER && *group != '\0') {
        fake_membership_open(k, group);
    }
    if (conf->on_new != NULL) {
        conf->on_new(k, conf, conf->new_context, reason, size);
    }
    return k;
}

static void api_destroy_flags(rd_kafka_t *k, int flags)
{
    check(flags == RD_KAFKA_DESTROY_F_NO_CONSUMER_CLOSE);
    REQUIRE(!k->is_destroyed, "a client is destroyed once");
    REQUIRE(k->lent == 0, "topics, queues, events and messages are destroyed before their client");
    if (k->producer != NULL) {
        fake_producer_close(k);
    } else {
        fake_consumer_close(k);
    }
    k->is_destroyed = k->life.is_over = true;
    fake_membership_review(k);
}

static const rd_kafka_conf_t *api_conf(rd_kafka_t *k)
{
    return k->conf;
}

static void *api_opaque(const rd_kafka_t *k)
{
    return k->conf->opaque;
}

/* --- topics --- */

static rd_kafka_topic_conf_t *api_default_topic_conf_dup(rd_kafka_t *k)
{
    (void)k;
    return fake_zero(1, sizeof(rd_kafka_topic_conf_t));
}

static void api_topic_conf_set_opaque(rd_kafka_topic_conf_t *conf, void *opaque)
{
    conf->opaque = opaque;
}

static void api_topic_conf_set_partitioner_cb(rd_kafka_topic_conf_t *conf, partitioner_t *call)
{
    conf->partitioner = call;
}

static rd_kafka_topic_t *api_topic_new(rd_kafka_t *k, const char *name, rd_kafka_topic_conf_t *conf)
{
    REQUIRE(!k->is_destroyed, "a destroyed client is not used");
    k->lent++;
    EACH (rd_kafka_topic_t, t, k->topics) {
        if (strcmp(t->topic->name, name) == 0) {
            t->references++;
            return t;
        }
    }
    rd_kafka_topic_t *t = NEW(rd_kafka_topic_t, k, fake_topic(name), .references = 1);
    if (conf != NULL) {
        t->conf = *conf;
    }
    fake_push(&k->topics, t);
    return t;
}

static void api_topic_destroy(rd_kafka_topic_t *t)
{
    REQUIRE(t->references > 0, "a topic is destroyed once");
    t->references--;
    t->client->lent--;
}

static const char *api_topic_name(const rd_kafka_topic_t *t)
{
    return t->topic->name;
}

static void *api_topic_opaque(const rd_kafka_topic_t *t)
{
    return t->conf.opaque;
}

/* --- errors --- */

struct rd_kafka_error_s {
    code_t code;
    bool is_retriable, is_destroyed;
};

rd_kafka_error_t *fake_error(code_t code, bool is_retriable)
{
    return code == 0 ? NULL : NEW(rd_kafka_error_t, code, is_retriable, false);
}

static code_t api_error_code(const rd_kafka_error_t *error)
{
    return error == NULL ? 0 : error->code;
}

static int api_error_is_retriable(const rd_kafka_error_t *error)
{
    return error != NULL && error->is_retriable;
}

static const char *api_error_string(const rd_kafka_error_t *error)
{
    return error == NULL ? "" : kafka.err2str(error->code);
}

static void api_error_destroy(rd_kafka_error_t *error)
{
    if (error != NULL) {
        REQUIRE(!error->is_destroyed, "an error is destroyed once");
        error->is_destroyed = true;
    }
}

static code_t api_last_error(void)
{
    return fake.last_error;
}

void fake_install_client(void)
{
    kafka.conf_new = api_conf_new;
    kafka.conf_destroy = api_conf_destroy;
    kafka.conf_set = api_conf_set;
    kafka.conf_get = api_conf_get;
    kafka.conf_set_opaque = api_conf_set_opaque;
    kafka.conf_set_events = api_conf_set_events;
    kafka.conf_set_log_cb = api_conf_set_log_cb;
    kafka.conf_set_dr_msg_cb = api_conf_set_dr_msg_cb;
    kafka.conf_set_throttle_cb = api_conf_set_throttle_cb;
    kafka.conf_interceptor_add_on_new = api_conf_interceptor_add_on_new;
    kafka.interceptor_add_on_request_sent = api_interceptor_add_on_request_sent;
    kafka.interceptor_add_on_response_received = api_interceptor_add_on_response_received;
    kafka.new = api_new;
    kafka.destroy_flags = api_destroy_flags;
    kafka.conf = api_conf;
    kafka.opaque = api_opaque;
    kafka.default_topic_conf_dup = api_default_topic_conf_dup;
    kafka.topic_conf_set_opaque = api_topic_conf_set_opaque;
    kafka.topic_conf_set_partitioner_cb = api_topic_conf_set_partitioner_cb;
    kafka.topic_new = api_topic_new;
    kafka.topic_destroy = api_topic_destroy;
    kafka.topic_name = api_topic_name;
    kafka.topic_opaque = api_topic_opaque;
    kafka.error_code = api_error_code;
    kafka.error_is_retriable = api_error_is_retriable;
    kafka.error_string = api_error_string;
    kafka.error_destroy = api_error_destroy;
    kafka.last_error = api_last_error;
}
