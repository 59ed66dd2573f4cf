/*
 * The follower reads changelogs into the local store. It restores the shards that the instance is
 * about to own, and for a standby it keeps up with all others.
 *
 * Functions return what kafka_wait_end and the store do.  @thread the rebalancer's
 */
#pragma once

#include "cluster/changelogs.h"
#include "cluster/topics.h"

struct follower {
    const char *label;
    struct store *store;
    struct admin admin; /**< borrowed; it sees the messages of open transactions */
    struct kafka_client *client;
    rd_kafka_queue_t *queue;
    bool is_quiet; /**< do not log rebuilding, as in the copy for a backup */

    struct changelogs *logs; /**< borrowed while any shard is followed */
    uint32_t shards;         /**< that are followed */
    uint32_t judged; /**< shards whose replicas were compared with the roster since the last aim */
    struct follower_topic {
        rd_kafka_topic_t *handle;
        uint32_t fetched;          /**< shards */
        uint32_t untrimmed;        /**< shards whose partition began at 0, at the last aim */
        int64_t next[SHARD_COUNT]; /**< the next offsets to read */
    } * topics;                    /**< by changelog */

    struct store_batch *batch; /**< what was read, and is not in the store yet */
    bool has_new_notes;        /**< in `batch` */
    int64_t written_us;
    uint64_t read_bytes;
    struct buffer key;
    struct error failure; /**< of a message */
};

/** follower_close is needed in any case. */
int follower_open(struct follower *f, const struct share *share, struct store *store,
                  struct admin admin, struct error *e);
void follower_close(struct follower *f);

/**
 * Load these shards' replicas, and make the current ends their targets. The follower must be
 * stopped.
 */
int follower_start(struct follower *f, struct changelogs *logs, uint32_t shards, struct error *e);
/** Move the targets to the current ends, so that the replicas know how old they are. */
int follower_aim(struct follower *f, struct error *e);
/**
 * Apply new messages, and rebuild replicas with a flaw if their changelog can replace them. Other
 * flawed replicas keep the flaw, and count as up to date: see roster_find_damage. Waits briefly for
 * messages.
 */
int follower_read(struct follower *f, struct error *e);
/** How many offsets the replicas are behind their targets. */
uint64_t follower_behind(const struct follower *f);
/**
 * Whether a changelog of these shards is gone, or has lost its beginning or its end, judging by the
 * store's copy. The shards need not be followed.
 * @return 1 if so, 0 if not, or an error
 */
int follower_finds_cut(const struct follower *f, const struct changelogs *logs, uint32_t shards,
                       struct error *e);
/** Return "TOPIC-5, offset 12" for the first replica that is behind, or NULL. @owns the caller */
char *follower_first_behind(const struct follower *f);
/** Write what was read, and stop following, even if that fails. */
int follower_stop(struct follower *f, struct error *e);
