/*
 * What a shard's notes say of its changelogs. All numbers are big endian.
 *
 *     "changelogs"   the *roster*: for each changelog its topic as a string, and its lineage u32
 *     "tips"         the epoch u64 that wrote it; for each state's changelog its lineage u32 and
 *                    its struct replica_tip, 2 i64
 *     "epoch"        of the shard's last change: number, time and clock, each a u64
 *     "adopting"     only while `tidemill cluster adopt` fills the changelogs
 *
 * So an instance can tell a new state from a state whose topic was deleted or cut, and a current
 * copy from an old copy. Earlier versions write no tips; then the two epochs differ.
 *
 * A *tip* is the offset of a partition's newest message. One kind of loss can go unnoticed by a
 * store that lacks the messages. If the tip is a tombstone, compaction may have removed it after 12
 * hours (replica_may_lack). From then on only the partition's end offset is compared, and aborted
 * messages advance that too.
 *
 * Owner: the owner of the changelogs.
 */
#pragma once

#include "cluster/changelogs.h"
#include "job/epoch/epoch.h"

#define ROSTER_ADOPTING_NOTE "adopting"

struct roster {
    bool exists;
    bool has_tips; /**< the tips are of the last change; else they may be too low */
    struct epoch_last epoch;
    struct roster_entry {
        uint32_t lineage; /**< 0: the changelog is not listed */
        struct replica_tip tip;
        /** By changelog; one more for changelogs that the script lacks. */
    } entries[LIMIT_STAGES_MAX + 2];
};

/** @return 0, MILL_ECORRUPT, MILL_EIO */
int roster_read(const struct changelogs *all, struct store *s, uint32_t shard, struct roster *r,
                struct error *e);

/* The next two functions need a replica that has caught up, or has failed to. */

/**
 * Return why a changelog's partition lacks committed changes, to complete "the topic ..."; NULL if
 * the partition is whole.
 */
const char *roster_find_damage(const struct roster *r, const struct changelogs *all, uint32_t log,
                               uint32_t shard);
/** Whether the store is proven to have all committed changes of that partition. */
bool roster_is_current(const struct roster *r, const struct changelogs *all, uint32_t log,
                       uint32_t shard);

/** Before the first epoch of an assignment: compare a shard's roster with its replicas.
 *  @return 0; MILL_EREFUSED: a changelog is damaged, or is left from a state that was dropped */
int roster_check(struct changelogs *all, struct store *s, uint32_t shard, struct error *e);

/** Add a shard's roster to a batch. Each of the shard's replicas must have a lineage. */
void roster_put(const struct changelogs *all, uint32_t shard, struct store_batch *batch);
/** Set one changelog's lineage and tip in the notes from its replica; other entries stay.
 *  @return 0, MILL_EIO */
int roster_put_refilled(const struct changelog *log, struct store *s, uint32_t shard,
                        struct store_batch *batch, struct error *e);
void roster_put_epoch(struct changelogs *all, uint32_t shard, const struct epoch_last *epoch,
                      struct store_batch *batch);
/** Add the tips. Call after roster_put_epoch, once the brokers have taken all changes of states. */
void roster_put_tips(const struct changelogs *all, uint32_t shard, struct store_batch *batch);
