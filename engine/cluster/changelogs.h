/*
 * The changelogs of a script: one for the notes of shards, and one for each stage with state.
 *
 * Owner: the owner of the assignment (cluster/assignment.h).
 */
#pragma once

#include "cluster/replica.h"
#include "cluster/topics.h"
#include "job/start/job.h"

/** The suffix of the notes' changelog. The group assigns its partitions. */
#define SHARDS_TOPIC "-shards"

struct changelog {
    char *topic;
    uint32_t stage;
    bool is_revived;  /**< a withdrawn script had dropped its state, so rosters need not list it */
    uint32_t back;    /**< shards in which it is revived, and not yet in the roster */
    bool may_be_lost; /**< a person accepted the loss: shards without a copy begin empty */
    int64_t deletes_ms; /**< the topic's delete.retention.ms */
    struct replica replicas[SHARD_COUNT];
};

/** What the group's offsets say of a shard. It outlasts the notes' changelog (cluster/owners.h). */
struct shard_stamp {
    uint64_t epoch;    /**< of the shard's last change; 0: not known */
    char instance[80]; /**< the instance that committed last */
};

struct changelogs {
    struct shard_stamp stamps[SHARD_COUNT];
    uint32_t outdated; /**< shards whose roster lists other changelogs */
    uint32_t begun;    /**< shards that have had a transaction, and so must have a roster */
    uint32_t count;
    struct changelog items[]; /**< the first changelog has the notes */
};

/**
 * Create a job's changelogs. Their replicas are not loaded yet.
 * @owns the caller
 */
struct changelogs *changelogs_create(const struct job *job);
/** @param all  may be NULL */
void changelogs_destroy(struct changelogs *all);

/**
 * Create the missing changelogs and the repartition topic; check the existing topics. This blocks.
 * @return as topics_create, topics_read_retention
 */
int changelogs_create_topics(struct changelogs *all, const struct admin *a,
                             const struct share *share, struct error *e);
/** Add the positions of these shards' replicas to a batch. */
void changelogs_save(struct changelogs *all, uint32_t shards, struct store_batch *batch);
