/*
 * A client of Kafka, for sources and outputs: librdkafka, set up from the plan's settings.
 *
 * librdkafka connects, and connects again, in threads of its own, and never gives up. This module
 * listens to what those threads report. It warns about brokers that are down, without a flood, and
 * it remembers failures that waiting does not cure, such as a wrong password. So a caller waits in
 * short steps, and calls kafka_client_check between them.
 *
 * Owner: the caller of kafka_client_open.  @thread any
 */
#pragma once

#include <librdkafka/rdkafka.h>

#include "base/machine/library.h"
#include "pipeline/flow/settings.h"

#define KAFKA_FUNCTIONS(X, p)                                                                      \
    X(p, AdminOptions_destroy)                                                                     \
    X(p, AdminOptions_new)                                                                         \
    X(p, AdminOptions_set_validate_only)                                                           \
    X(p, ConfigEntry_name)                                                                         \
    X(p, ConfigEntry_value)                                                                        \
    X(p, ConfigResource_configs)                                                                   \
    X(p, ConfigResource_destroy)                                                                   \
    X(p, ConfigResource_error)                                                                     \
    X(p, ConfigResource_new)                                                                       \
    X(p, CreateTopics)                                                                             \
    X(p, CreateTopics_result_topics)                                                               \
    X(p, DeleteRecords)                                                                            \
    X(p, DeleteRecords_destroy)                                                                    \
    X(p, DeleteRecords_new)                                                                        \
    X(p, DeleteRecords_result_offsets)                                                             \
    X(p, DescribeConfigs)                                                                          \
    X(p, DescribeConfigs_result_resources)                                                         \
    X(p, NewTopic_destroy)                                                                         \
    X(p, NewTopic_new)                                                                             \
    X(p, NewTopic_set_config)                                                                      \
    X(p, abort_transaction)                                                                        \
    X(p, assign)                                                                                   \
    X(p, begin_transaction)                                                                        \
    X(p, commit_queue)                                                                             \
    X(p, commit_transaction)                                                                       \
    X(p, committed)                                                                                \
    X(p, conf)                                                                                     \
    X(p, conf_destroy)                                                                             \
    X(p, conf_enable_sasl_queue)                                                                   \
    X(p, conf_get)                                                                                 \
    X(p, conf_interceptor_add_on_new)                                                              \
    X(p, conf_new)                                                                                 \
    X(p, conf_set)                                                                                 \
    X(p, conf_set_dr_msg_cb)                                                                       \
    X(p, conf_set_events)                                                                          \
    X(p, conf_set_log_cb)                                                                          \
    X(p, conf_set_oauthbearer_token_refresh_cb)                                                    \
    X(p, conf_set_opaque)                                                                          \
    X(p, conf_set_throttle_cb)                                                                     \
    X(p, consume_callback_queue)                                                                   \
    X(p, consume_queue)                                                                            \
    X(p, consume_start_queue)                                                                      \
    X(p, consume_stop)                                                                             \
    X(p, consumer_close_queue)                                                                     \
    X(p, consumer_closed)                                                                          \
    X(p, consumer_group_metadata)                                                                  \
    X(p, consumer_group_metadata_destroy)                                                          \
    X(p, consumer_group_metadata_new)                                                              \
    X(p, default_topic_conf_dup)                                                                   \
    X(p, destroy_flags)                                                                            \
    X(p, err2name)                                                                                 \
    X(p, err2str)                                                                                  \
    X(p, error_code)                                                                               \
    X(p, error_destroy)                                                                            \
    X(p, error_is_retriable)                                                                       \
    X(p, error_string)                                                                             \
    X(p, event_destroy)                                                                            \
    X(p, event_error)                                                                              \
    X(p, event_topic_partition_list)                                                               \
    X(p, event_type)                                                                               \
    X(p, fatal_error)                                                                              \
    X(p, flush)                                                                                    \
    X(p, group_list_destroy)                                                                       \
    X(p, header_add)                                                                               \
    X(p, header_cnt)                                                                               \
    X(p, header_get_all)                                                                           \
    X(p, headers_destroy)                                                                          \
    X(p, headers_new)                                                                              \
    X(p, init_transactions)                                                                        \
    X(p, interceptor_add_on_request_sent)                                                          \
    X(p, interceptor_add_on_response_received)                                                     \
    X(p, last_error)                                                                               \
    X(p, list_groups)                                                                              \
    X(p, mem_free)                                                                                 \
    X(p, mem_malloc)                                                                               \
    X(p, memberid)                                                                                 \
    X(p, message_broker_id)                                                                        \
    X(p, message_destroy)                                                                          \
    X(p, message_errstr)                                                                           \
    X(p, message_headers)                                                                          \
    X(p, message_timestamp)                                                                        \
    X(p, metadata)                                                                                 \
    X(p, metadata_destroy)                                                                         \
    X(p, msg_partitioner_murmur2)                                                                  \
    X(p, msg_partitioner_murmur2_random)                                                           \
    X(p, new)                                                                                      \
    X(p, oauthbearer_set_token)                                                                    \
    X(p, oauthbearer_set_token_failure)                                                            \
    X(p, offsets_for_times)                                                                        \
    X(p, opaque)                                                                                   \
    X(p, outq_len)                                                                                 \
    X(p, poll)                                                                                     \
    X(p, poll_set_consumer)                                                                        \
    X(p, position)                                                                                 \
    X(p, produce)                                                                                  \
    X(p, produce_batch)                                                                            \
    X(p, producev)                                                                                 \
    X(p, purge)                                                                                    \
    X(p, query_watermark_offsets)                                                                  \
    X(p, queue_cb_event_enable)                                                                    \
    X(p, queue_destroy)                                                                            \
    X(p, queue_get_consumer)                                                                       \
    X(p, queue_new)                                                                                \
    X(p, queue_poll)                                                                               \
    X(p, queue_yield)                                                                              \
    X(p, sasl_background_callbacks_enable)                                                         \
    X(p, send_offsets_to_transaction)                                                              \
    X(p, subscribe)                                                                                \
    X(p, topic_conf_set_opaque)                                                                    \
    X(p, topic_conf_set_partitioner_cb)                                                            \
    X(p, topic_destroy)                                                                            \
    X(p, topic_name)                                                                               \
    X(p, topic_new)                                                                                \
    X(p, topic_opaque)                                                                             \
    X(p, topic_partition_list_add)                                                                 \
    X(p, topic_partition_list_destroy)                                                             \
    X(p, topic_partition_list_find)                                                                \
    X(p, topic_partition_list_new)                                                                 \
    X(p, topic_result_error)                                                                       \
    X(p, topic_result_error_string)                                                                \
    X(p, version)

/** kafka.poll is rd_kafka_poll, once kafka_client_open has succeeded. */
extern struct kafka_functions {
    KAFKA_FUNCTIONS(LIBRARY_POINTER, rd_kafka_)
} kafka;

/** One of librdkafka's options. A name of NULL ends a list. */
struct kafka_option {
    const char *name;
    const char *value;
};

/** Borrowed until kafka_client_open returns. All after `settings` may be NULL. */
struct kafka_client_spec {
    rd_kafka_type_t type;
    const char *label;                   /**< begins each message: `to_kafka "counts"` */
    const struct settings *settings;     /**< from lua/tidemill/api/kafka.lua */
    const struct kafka_option *defaults; /**< the script's options override them */
    const struct kafka_option *fixed;    /**< they override the script's options */
    /** A producer's message was delivered, or has failed. kafka.poll and kafka.flush call it. */
    void (*on_delivery)(void *context, const rd_kafka_message_t *message);
    /** A broker enforces a quota, and will not listen for so long. Called like on_delivery. */
    void (*on_throttle)(void *context, int ms);
    /** Set callbacks and the like on the configuration, before the client is made. */
    void (*configure)(void *context, rd_kafka_conf_t *conf);
    void *context;
    bool is_quiet; /**< the caller warns about brokers that are down: kafka_client_trouble */
};

struct kafka_client;

/** Fill `kafka`, the first time. A test calls it before it replaces the functions.
 *  @return as library_load */
int kafka_load(struct error *e);

/** Load the library and make a client. It does not wait for a broker.
 *  @return 0, MILL_EINVAL for a wrong option, or MILL_EFAILED */
int kafka_client_open(struct kafka_client **client, const struct kafka_client_spec *spec,
                      struct error *e);
/** Destroy the client's messages, topics and queues first. A consumer commits nothing here.
 *  @param c  may be NULL */
void kafka_client_close(struct kafka_client *c);

rd_kafka_t *kafka_client_handle(const struct kafka_client *c);

/** Does waiting for the brokers still make sense? This call does not block.
 *  @return 0, also while the brokers are down; otherwise authentication or TLS has failed */
int kafka_client_check(struct kafka_client *c, struct error *e);

/**
 * Returns the reason of the last failed connection, or NULL if no connection has failed.
 * @owns the caller
 */
char *kafka_client_trouble(struct kafka_client *c);

/** An option of the script, such as "kafka.batch.size". @return `otherwise` if it has no number */
uint64_t kafka_option_number(const struct settings *s, const char *name, uint64_t otherwise);

/** A setting of a topic, or "". @param topic  an rd_kafka_ConfigResource_t of the brokers' answer
 */
const char *kafka_config_value(const void *topic, const char *name);

/** Whether a request that failed with this code may succeed later, without anybody's help. */
bool kafka_error_is_temporary(rd_kafka_resp_err_t code);
/** Whether a consumer must give up when it gets this code in place of a message. */
bool kafka_error_ends_reading(rd_kafka_resp_err_t code);
