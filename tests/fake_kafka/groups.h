/*
 * The brokers' coordinator of groups: members, generations and committed offsets.
 *
 * Heartbeats without news are not sent. A client says instead whether it would send them, and the
 * coordinator tells it when their answer may have changed.
 */
#pragma once

#include "logs.h"
#include "network.h"

/** Who a request says it is from. */
struct rd_kafka_consumer_group_metadata_s {
    struct group *group;
    const char *member; /**< "": none */
    int32_t generation; /**< -1: none */
    bool is_destroyed;
};
typedef rd_kafka_consumer_group_metadata_t identity_t;

/** The question of JoinGroup. */
struct application {
    identity_t identity;
    bool is_new; /**< the id has not been a member's yet */
    char *client_id;
    uint32_t process;
    struct topic *topic;
    int64_t session_us, rebalance_us;
    bool (*is_heard)(const rd_kafka_t *client, const char *member);
    struct timer *news;
};

struct group_member {
    struct application application;
    const rd_kafka_t *client;
    struct request *held; /**< its JoinGroup or SyncGroup */
    struct timer session;
    list_t *assigned;
};

struct group_offset {
    struct topic *topic;
    int32_t partition;
    int64_t offset;
    char *metadata;
    uint64_t order;
    const void *transaction; /**< while it is pending */
};

struct group {
    char *name;
    enum { GROUP_STABLE, GROUP_JOINING, GROUP_SYNCING } phase;
    int32_t generation;
    struct vector members; /**< the first is the leader */
    struct timer rebalance;
    struct vector offsets, pending;
};

struct group *fake_group(const char *name);
/** Start or stop the members' sessions, after a change in who is heard. */
void fake_group_review(struct group *g);
/** The result is the generation, an int32_t. */
void fake_group_join(struct request *r);
/** The question is an identity, the result a list. */
void fake_group_sync(struct request *r);
void fake_group_leave(struct request *r);
code_t fake_group_heartbeat(const identity_t *who);
/** Whether this is a member of the current generation. */
code_t fake_group_check(const identity_t *who);

/* offsets.c */

/** The question of OffsetCommit and TxnOffsetCommit. */
struct offset_commit {
    identity_t identity;
    list_t *list;
};

/** @param transaction  NULL: they count at once */
code_t fake_offsets_commit(const struct offset_commit *c, const void *transaction);
void fake_offsets_end(struct group *g, const void *transaction, bool is_aborted);
code_t fake_offsets_fetch(const struct group *g, list_t *list, bool must_be_stable);
void fake_offsets_forget(const struct topic *t);
