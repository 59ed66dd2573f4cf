/*
 * Requests about the topics that a cluster keeps for itself.
 *
 * Functions block, and return what kafka_wait_end does.  @thread any
 */
#pragma once

#include "client/kafka_wait.h"

/** A client of any type, for such requests. */
struct admin {
    struct kafka_client *client;
    const atomic_bool *is_stopped; /**< once it is set, calls stop waiting and fail */
};

struct topic_spec {
    const char *name;
    int partitions;
    int replicas; /**< 0: as the brokers are set up */
    const struct kafka_option *config;
};

/** Create a topic unless it exists. @return also MILL_EREFUSED: it has another number of
 *  partitions, or the brokers refuse to create it */
int topics_create(const struct admin *a, const struct topic_spec *spec, struct error *e);

/** How long a changelog keeps deletes. @return also MILL_EREFUSED: the topic drops other messages
 *  than those that compaction does */
int topics_read_retention(const struct admin *a, const char *topic, int64_t *deletes_ms,
                          struct error *e);

/** Set each offset to its partition's end, as the client's isolation.level sees it. */
int topics_find_ends(const struct admin *a, rd_kafka_topic_partition_list_t *list, struct error *e);

/** Delete the messages before these offsets. */
int topics_trim(const struct admin *a, const rd_kafka_topic_partition_list_t *list,
                struct error *e);
