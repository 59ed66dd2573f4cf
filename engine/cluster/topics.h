/*
 * Requests about the topics that a cluster keeps for itself.
 *
 * Functions block, and return what kafka_wait_end does.  @thread any
 */
#pragma once

#include "pipeline/client/kafka_wait.h"
#include "pipeline/flow/share.h"

/** A client for such requests. It is a consumer: brokers may create what a producer asks for. */
struct admin {
    struct kafka_client *client;
    const atomic_bool *is_stopped; /**< once set, calls stop waiting and fail */
};

/**
 * Create an admin that never joins the share's group, and sees the ends of open transactions. Close
 * its client in any case. @return as kafka_client_open
 */
int admin_open(struct admin *a, const struct share *share, struct error *e);

/** A request whose answer is an event: begin, let the library send it with `queue`, wait, end. */
struct admin_request {
    struct kafka_wait wait;
    rd_kafka_t *handle;
    rd_kafka_queue_t *queue;
    rd_kafka_event_t *answer;
};

/** @param action  completes "cannot ..."; borrowed until admin_end */
struct admin_request admin_begin(const struct admin *a, const char *action);
int admin_wait(struct admin_request *r, struct error *e);
void admin_end(struct admin_request *r);

/** A local list of partitions that is destroyed at the end of its block. */
#define OWNED_PARTITIONS __attribute__((cleanup(topics_end_list))) rd_kafka_topic_partition_list_t
static inline void topics_end_list(rd_kafka_topic_partition_list_t **list)
{
    kafka.topic_partition_list_destroy(*list);
}

struct topic_spec {
    const char *name;
    int partitions;
    int replicas; /**< 0: the brokers' default */
    const struct kafka_option *config;
};

/** The configuration of a topic whose messages only topics_trim deletes. */
extern const struct kafka_option topics_trimmed_config[];

/** Create a topic unless it exists. @return also MILL_EREFUSED: it has another number of
 *  partitions, or the brokers refuse to create it */
int topics_create(const struct admin *a, const struct topic_spec *spec, struct error *e);

/** Check a topic that has existed. A broker that lags may not know it, so only the controller is
 *  believed. @return also MILL_ENOENT: it was deleted, and perhaps created with fewer partitions */
int topics_confirm(const struct admin *a, const struct topic_spec *spec, struct error *e);

/** Add a topic's partitions to a list, if it exists. */
int topics_add_partitions(const struct admin *a, const char *topic,
                          rd_kafka_topic_partition_list_t *list, struct error *e);

/**
 * Read how long a changelog keeps deletes.
 * @return also MILL_EREFUSED: the topic's cleanup.policy is not "compact"
 */
int topics_read_retention(const struct admin *a, const char *topic, int64_t *deletes_ms,
                          struct error *e);

/** Set each offset to its partition's end, as the client's isolation.level sees it. */
int topics_find_ends(const struct admin *a, rd_kafka_topic_partition_list_t *list, struct error *e);
/** Set each offset to the oldest offset that its partition may have. */
int topics_find_starts(const struct admin *a, rd_kafka_topic_partition_list_t *list,
                       struct error *e);

/** Set each offset to what the client's group has committed; negative if nothing is committed. */
int topics_read_offsets(const struct admin *a, rd_kafka_topic_partition_list_t *list,
                        struct error *e);

/** Delete the messages before these offsets. @param list  not empty */
int topics_trim(const struct admin *a, const rd_kafka_topic_partition_list_t *list,
                struct error *e);
