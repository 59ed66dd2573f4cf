/*
 * The changelogs of a script: one for the notes of shards, and one for each stage with state.
 *
 * A shard's *roster* is a note that lists the changelogs which its states are in. So an instance
 * with an empty store can tell a new state from one whose topic was deleted.
 *
 * Owner: the owner of the assignment (cluster/assignment.h).
 */
#pragma once

#include "cluster/replica.h"
#include "start/job.h"

/** The suffix of the notes' changelog. The group assigns its partitions. */
#define SHARDS_TOPIC "-shards"

struct changelog {
    char *topic;
    uint32_t stage;
    int64_t deletes_ms; /**< the topic's delete.retention.ms */
    struct replica replicas[SHARD_COUNT];
};

struct changelogs {
    uint32_t outdated; /**< shards whose roster lists other changelogs */
    uint32_t begun;    /**< shards that have had a transaction, and so must have a roster */
    uint32_t count;
    struct changelog items[]; /**< the first one has the notes */
};

/** Their replicas are not loaded yet. @param result  out: owned by the caller
 *  @return 0; MILL_EREFUSED: a state would get the wrong changelog; or what the store returns */
int changelogs_create(const struct job *job, struct changelogs **result, struct error *e);
/** @param all  may be NULL */
void changelogs_destroy(struct changelogs *all);

/** Compare a shard's roster with its replicas, which have caught up.
 *  @return 0; MILL_EREFUSED: a changelog was deleted, or is left from a state that was dropped */
int changelogs_check_roster(struct changelogs *all, struct store *s, uint32_t shard,
                            struct error *e);
/** Add a shard's roster to a batch. Each of its replicas must have a lineage. */
void changelogs_put_roster(const struct changelogs *all, uint32_t shard, struct store_batch *batch);
/** Add the positions of these shards' replicas to a batch. */
void changelogs_save(struct changelogs *all, uint32_t shards, struct store_batch *batch);
