/*
 * What the brokers know of a cluster, for people: which instance has each shard, and how far the
 * shard's partitions were read or written.
 *
 * Owner: one thread at a time.
 */
#pragma once

#include "cluster/changelogs.h"
#include "cluster/members.h"

struct cluster_status_partition {
    const char *topic;
    int32_t number;
    uint32_t shard;
    const char *role; /**< "source", "shuffle" or "changelog" */
    int64_t offset;   /**< the cluster's next offset to read; negative: not committed */
    int64_t end;      /**< negative: not known */
};

struct cluster_status {
    /* Of the job. */
    const struct share *share;
    struct arena arena;
    struct settings sources[LIMIT_SOURCES_MAX];
    uint32_t source_count;
    struct changelogs *logs;

    /* Of the brokers. */
    struct members members;
    const char *claims[SHARD_COUNT]; /**< the last instance that restored each shard; or "" */
    struct cluster_status_partition *partitions;
    uint32_t count;
    uint32_t capacity;
};

/**
 * Copy what the status needs from a job; only the share is borrowed. Always call
 * cluster_status_deinit.
 */
void cluster_status_init(struct cluster_status *c, const struct job *job);
void cluster_status_deinit(struct cluster_status *c);

/** Ask the brokers; this blocks. @return as kafka_wait_end and partition_list_take */
int cluster_status_take(struct cluster_status *c, struct error *e);

/**
 * Append the status as a msgpack map:
 *
 *     cluster, instance   names
 *     instances           list of names
 *     shards              list of {shard, state, instance}; no instance if the shard has no owner
 *     partitions          list of {topic, partition, shard, role, offset, end}; -1 is "not known"
 */
void cluster_status_pack(const struct cluster_status *c, struct buffer *into);

/** Open to tests. @return the name of the shard's instance; NULL: the group is rebalancing */
const char *cluster_status_owner(const struct cluster_status *c, uint32_t shard);
/** Open to tests. @return "unassigned", "restoring" or "ready" */
const char *cluster_status_state(const struct cluster_status *c, uint32_t shard);
