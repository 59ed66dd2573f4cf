/*
 * The instance's membership in the consumer group, which assigns the shards. Its consumer reads
 * no messages.
 *
 *     join ─► OUTSIDE ─(poll)─► ASSIGNED ─(poll)─► REVOKED ─(give_back)─► OUTSIDE ...
 *
 * The other instances wait while this instance is in REVOKED, so it can commit its epoch first.
 *
 * librdkafka can stay in OUTSIDE for five minutes, or for ever (docs/internals/cluster.md). Only a
 * new client ends that, so the caller watches is_overdue.
 *
 * The shards are assigned round robin. The sticky assignor would move fewer, but might give one
 * instance all shards that have a source partition. An instance that holds up a rebalance does not
 * leave the group, or a batch that takes longer than three sessions could be fenced each time.
 *
 * Functions block, and return what kafka_wait_end does.  @thread the rebalancer's
 */
#pragma once

#include "cluster/topics.h"
#include "pipeline/flow/share.h"

struct group {
    const struct share *share; /**< borrowed */
    char *topic;               /**< whose partitions stand for the shards */
    struct admin admin;        /**< its consumer, which sees open transactions */
    rd_kafka_queue_t *queue;
    bool has_joined;

    enum group_state { GROUP_OUTSIDE, GROUP_ASSIGNED, GROUP_REVOKED } state;
    int64_t since_us; /**< when the state began; the caller may reset it to restart the wait */
    bool is_overdue;  /**< the last poll found no news, and group_timeout_us has passed since */
    uint32_t shards;
    /**
     * Brokers refuse a transaction of this generation once the shards were reassigned (KIP-447).
     */
    rd_kafka_consumer_group_metadata_t *generation;
};

/**
 * Three session time-outs. A rebalance needs one time-out to drop a dead member, and another if a
 * second member dies meanwhile. @thread any
 */
int64_t group_timeout_us(const struct share *share);

/** Does not wait for a broker. group_close is needed in any case. */
int group_open(struct group *g, const struct share *share, struct error *e);
/** Tries briefly to leave, so that the others need not wait for the session's end. */
void group_close(struct group *g);

/** The topic must exist. Does nothing the second time. */
void group_join(struct group *g);
/** Wait for a change of state, or for group_wake. */
int group_poll(struct group *g, int wait_ms, struct error *e);
/** @thread any */
void group_wake(const struct group *g);
void group_give_back(struct group *g);

/** Fill in the committed offsets and their metadata, without waiting for open transactions. */
int group_read_offsets(const struct group *g, rd_kafka_topic_partition_list_t *list,
                       struct error *e);
/** Commit offsets outside a transaction. */
int group_commit(const struct group *g, const rd_kafka_topic_partition_list_t *list,
                 struct error *e);
