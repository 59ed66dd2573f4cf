/*
 * An instance's share of a job that runs in a cluster: the shards that it owns. A shard has its
 * keys of every stage, and some partitions of the sources.
 *
 * Owner: cluster/cluster.h, which changes it only between epochs, on the coordinator's thread.
 */
#pragma once

#include <string.h>

#include "base/hash.h"
#include "base/limits.h"
#include "flow/settings.h"

#define SHARDS_ALL ((1u << SHARD_COUNT) - 1)

struct share {
    /* These never change. */
    const char *label;        /**< for messages: "cluster words" */
    const char *prefix;       /**< of topics; also the consumer group: "tidemill-words" */
    const char *instance;     /**< this one's name */
    const char *repartition;  /**< the topic of the shuffles */
    struct settings settings; /**< of clients */

    uint32_t shards;                       /**< a bit for each; may be 0 */
    uint32_t new_shards[LIMIT_STAGES_MAX]; /**< by stage: those that have never had its state */
};

static inline bool shards_have(uint32_t shards, uint32_t shard)
{
    return (shards >> shard & 1) != 0;
}

/** @param s  NULL: the job runs alone, and has all shards */
static inline bool share_has(const struct share *s, uint32_t shard)
{
    return s == NULL || shards_have(s->shards, shard);
}

/** The shard that reads a partition of a source. The group deals shards out in turn, so neighbours
 *  go to different instances. */
static inline uint32_t share_shard_of(const char *topic, int32_t partition)
{
    uint64_t first = hash_bytes(topic, strlen(topic)) % (SHARD_COUNT / 4);
    return (uint32_t)((first + (uint32_t)partition) % SHARD_COUNT);
}
