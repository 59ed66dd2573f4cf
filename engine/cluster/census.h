/*
 * What the brokers know of a cluster, for people: which instance has each shard, and how far the
 * shard's partitions were read or written.
 *
 * Owner: one thread at a time.
 */
#pragma once

#include "cluster/changelogs.h"
#include "cluster/members.h"

struct census_partition {
    const char *topic;
    int32_t number;
    uint32_t shard;
    const char *role; /**< "source", "shuffle" or "changelog" */
    int64_t offset;   /**< that the cluster reads next; negative: it has committed none */
    int64_t end;      /**< negative: not known */
};

struct census {
    /* Of the job. */
    const struct share *share;
    struct arena arena;
    struct settings sources[LIMIT_SOURCES_MAX];
    uint32_t source_count;
    struct changelogs *logs;

    /* Of the brokers. */
    struct members members;
    const char *claims[SHARD_COUNT]; /**< who has last had the shard's states ready; or "" */
    struct census_partition *partitions;
    uint32_t count;
    uint32_t capacity;
};

/** Copy what it needs of a job; only the share must stay. census_deinit is needed in any case.
 *  @return as changelogs_create */
int census_init(struct census *c, const struct job *job, struct error *e);
void census_deinit(struct census *c);

/** Ask the brokers; this blocks. @return as kafka_wait_end and survey_take */
int census_take(struct census *c, struct error *e);

/** @return the name of the instance that has a shard; NULL: the group rebalances */
const char *census_owner(const struct census *c, uint32_t shard);
/** @return "unassigned", "restoring" or "ready" */
const char *census_state(const struct census *c, uint32_t shard);
