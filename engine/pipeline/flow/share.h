/*
 * An instance's share of a job that runs in a cluster: the shards that it owns. A shard has its
 * keys of every stage, and some partitions of the sources.
 *
 * Owner: cluster/cluster.h, which changes it only between epochs, on the coordinator's thread.
 */
#pragma once

#include <stdatomic.h>
#include <string.h>

#include "base/hash.h"
#include "base/limits.h"
#include "pipeline/flow/settings.h"

#define SHARDS_ALL ((1u << SHARD_COUNT) - 1)

struct share {
    /* These never change. */
    const char *label;        /**< for messages: "cluster words" */
    const char *prefix;       /**< of topics; also the consumer group: "tidemill-words" */
    const char *instance;     /**< this instance's name */
    const char *repartition;  /**< the topic of the shuffles */
    struct settings settings; /**< of clients */
    atomic_bool *is_stopped;  /**< set when the job ends: nobody waits for brokers any more */

    uint32_t shards; /**< a bit for each; may be 0 */
    /** By stage: the shards that have never had that stage's state. */
    uint32_t new_shards[LIMIT_STAGES_MAX];
};

/** Returns the cluster's id, which stands for that of a store in a topic's mark. */
static inline uint64_t share_id(const struct share *share)
{
    return hash_bytes(share->prefix, strlen(share->prefix)) | 1;
}

static inline bool shards_have(uint32_t shards, uint32_t shard)
{
    return (shards >> shard & 1) != 0;
}

/** Returns the first shard of the set at or after `from`; SHARD_COUNT if there is no such shard. */
static inline uint32_t shards_next(uint32_t shards, uint32_t from)
{
    return from + (uint32_t)__builtin_ctz((shards | 1u << SHARD_COUNT) >> from);
}

#define FOR_EACH_SHARD(shard, shards)                                                              \
    for (uint32_t shard = shards_next(shards, 0); (shard) < SHARD_COUNT;                           \
         (shard) = shards_next(shards, (shard) + 1))

/**
 * Returns the shard that reads a partition of a source. The group deals shards out in turn, so
 * adjacent partitions go to different instances. A topic begins at one of the first shards, so that
 * few topics wrap around.
 */
static inline uint32_t share_shard_of(const char *topic, int32_t partition)
{
    uint64_t first = hash_bytes(topic, strlen(topic)) % (SHARD_COUNT / 4);
    return (uint32_t)((first + (uint32_t)partition) % SHARD_COUNT);
}
