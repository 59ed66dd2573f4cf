/* The side of librdkafka: the structs behind its opaque types, and what its parts share. */
#pragma once

#include "logs.h"
#include "network.h"

#define BROKER_ID   1
#define BROKER_NAME "fake:9092/1"

enum route { TO_LEADER, TO_COORDINATOR, ROUTES };

typedef int32_t partitioner_t(const rd_kafka_topic_t *topic, const void *key, size_t size,
                              int32_t count, void *topic_opaque, void *message_opaque);

struct rd_kafka_conf_s {
    struct vector options;
    void *opaque;
    int events;
    void (*log)(const rd_kafka_t *client, int level, const char *facility, const char *line);
    void (*on_delivery)(rd_kafka_t *client, const rd_kafka_message_t *m, void *opaque);
    rd_kafka_interceptor_f_on_new_t *on_new;
    void *new_context;
    bool is_taken;
};

struct rd_kafka_topic_conf_s {
    partitioner_t *partitioner;
    void *opaque;
};

struct rd_kafka_topic_s {
    rd_kafka_t *client;
    struct topic *topic;
    rd_kafka_topic_conf_t conf;
    int references;
};

/** A partition that is read, from consume_start_queue to consume_stop. */
struct cursor {
    rd_kafka_topic_t *topic;
    int32_t partition;
    rd_kafka_queue_t *queue;
    int64_t next;         /**< to fetch */
    int64_t position;     /**< after what the caller has taken */
    int64_t reported_end; /**< by the last _PARTITION_EOF */
    bool is_stopped, is_out_of_range, is_missing;
};

/** What a queue holds: an event, or a message. */
struct rd_kafka_op_s {
    rd_kafka_message_t message; /**< first, so that a message leads to its event */
    rd_kafka_event_t *next;
    rd_kafka_t *holder; /**< set while the caller has it */
    rd_kafka_event_type_t type;
    void *result;
    const struct record *record;
    struct cursor *cursor;
};

struct rd_kafka_queue_s {
    rd_kafka_t *client;
    rd_kafka_event_t *first, *last;
    void (*on_news)(rd_kafka_t *client, void *context);
    void *context;
    int references;
    bool must_yield;
};

struct rd_kafka_s {
    struct life life;
    uint32_t number;
    rd_kafka_conf_t *conf;
    bool is_destroyed;
    bool reads_committed;
    int lent; /**< topics, queues, events and messages that the caller has yet to destroy */
    int64_t socket_timeout_us, backoff_us;
    struct connection connections[ROUTES];
    rd_kafka_interceptor_f_on_request_sent_t *on_request;
    rd_kafka_interceptor_f_on_response_received_t *on_reply;
    void *request_context, *reply_context;
    struct vector topics;
    struct producer *producer;     /**< or... */
    struct consumer *consumer;     /**< ...this */
    struct membership *membership; /**< of a consumer with a group.id */
};

/* client.c */
int64_t fake_client_us(const rd_kafka_t *k, const char *option, int64_t default_ms);
bool fake_client_has(const rd_kafka_t *k, const char *option, const char *value);
/** @return NULL for the code 0 */
rd_kafka_error_t *fake_error(code_t code, bool is_retriable);

/* queues.c */
void fake_queue_add(rd_kafka_queue_t *q, rd_kafka_event_t *event);
void fake_queue_post(rd_kafka_queue_t *q, rd_kafka_event_type_t type, code_t code, void *result);
rd_kafka_queue_t *fake_queue_lend(rd_kafka_queue_t *q);
rd_kafka_message_t fake_message_of(const struct record *r, rd_kafka_topic_t *t, int32_t partition);

void fake_consumer_open(rd_kafka_t *k);
void fake_consumer_close(const rd_kafka_t *k);
void fake_producer_open(rd_kafka_t *k);
void fake_producer_close(const rd_kafka_t *k);
void fake_membership_open(rd_kafka_t *k, const char *group);
/** After a change of its process or its network. */
void fake_membership_review(rd_kafka_t *k);
bool fake_membership_wedge(rd_kafka_t *k);
/** Whether the list has an offset that can be committed. */
bool fake_has_offset(const list_t *list);

/* Each file puts its functions into the table `kafka`. */
void fake_install_admin(void);
void fake_install_client(void);
void fake_install_consumer(void);
void fake_install_membership(void);
void fake_install_producer(void);
void fake_install_queries(void);
void fake_install_queues(void);
void fake_install_transactional(void);
