/*
 * How far a Kafka source has read each partition that it has ever met.
 *
 * An offset alone does not tell whether a topic is still the same topic, and librdkafka 2.0 does
 * not give the ids of topics. So a position also has a *mark*: the offset and a hash of the last
 * message that was read. If the topic has another message there, it is another topic.
 *
 * The store keeps, in META, "p" u16 source -> for each partition: string topic, u32 number,
 * u64 next, u64 mark_end, u64 mark_hash. In a cluster, each shard has such a list in a note.
 * A job that runs alone also keeps "p" u16 source "h" -> for each partition, in the same order:
 * u64 first, u64 count, u64 lost, u8 is_late. Releases up to 0.3.0 lack that record.
 *
 * Pure. Owner: the source. Partitions are never removed, so their indexes and names stay valid.
 */
#pragma once

#include "base/error.h"
#include "base/limits.h"
#include "pipeline/data/messages.h"
#include "pipeline/flow/share.h"
#include "pipeline/state/store.h"

#define OFFSET_UNKNOWN      UINT64_MAX
#define POSITIONS_BYTES_MAX ((size_t)LIMIT_KAFKA_PARTITIONS_MAX * 512) /**< of a record */
#define POSITIONS_NOTE      "source\n%s" /**< with the source's identity */

struct kafka_position {
    uint64_t next;     /**< the first offset that was not read */
    uint64_t mark_end; /**< the offset of the marked message + 1; 0: there is no mark */
    uint64_t mark_hash;
};

/** What was read of a partition before its position. */
struct kafka_history {
    uint64_t first; /**< the offset of the first message; OFFSET_UNKNOWN: there was none */
    uint64_t count; /**< of the messages from there on */
    uint64_t lost;  /**< messages of former topics of this name */
    bool is_late;   /**< the history begins at `first`, and the job had read messages before */
};

struct kafka_partition {
    char *topic;
    int32_t number;
    char *name; /**< as Kafka's tools write it: "clicks-3" */
    struct kafka_position committed;
    struct kafka_position handed;        /**< with the blocks of the running epoch */
    uint32_t block_count;                /**< the number of those blocks */
    struct kafka_history history;        /**< up to `committed`... */
    struct kafka_history handed_history; /**< ...and up to `handed` */
    uint64_t end;                        /**< as the brokers said last, or OFFSET_UNKNOWN */
    uint32_t shard;                      /**< the shard that reads it in a cluster */
    bool is_forgotten;                   /**< its position is void; positions_find skips it */
    bool is_assigned;                    /**< the source reads it */
    uint64_t awaited;                    /**< its end after source_mark, or OFFSET_UNKNOWN */
    bool is_at_end;                      /**< it had no more messages at `handed` */
    bool may_skip;  /**< if `committed` is lost, go on with what the topic has */
    bool may_adopt; /**< if the topic has another message at the mark, go on after that */
};

struct positions {
    struct kafka_partition *items;
    uint32_t count;
    uint32_t capacity;
    uint32_t found; /**< the index at which the next search begins */
    bool has_forgotten;
};

/** The position after a message. */
struct kafka_position position_after(const struct message *m);
bool position_equals(const struct kafka_position *a, const struct kafka_position *b);

/** As source_ops.rank_partition: topics in a fixed order, and their partitions by number. */
uint32_t positions_rank(const char *name);

void positions_deinit(struct positions *all);
/** @return valid until the next positions_add; NULL: it is not known */
struct kafka_partition *positions_find(struct positions *all, struct slice topic, int32_t number);
/** @return as positions_find; NULL: there are LIMIT_KAFKA_PARTITIONS_MAX already */
struct kafka_partition *positions_add(struct positions *all, struct slice topic, int32_t number,
                                      struct kafka_position at);

/** Forget all partitions. A partition that is added again gets its old index. */
void positions_forget(struct positions *all);

/** The running epoch takes the next messages of a partition. @param m  may be empty */
void positions_hand(struct kafka_partition *p, const struct messages *m,
                    struct kafka_position after);

/** Returns the shards of the partitions that the running epoch has moved; 0 if nothing moved. */
uint32_t positions_moved_shards(const struct positions *all);
void positions_commit(struct positions *all);
/** Take back what the running epoch has read. */
void positions_rewind(struct positions *all);

/**
 * Encodes the positions of the given shards as they are after the running epoch.
 * @return 0, or MILL_ELIMIT
 */
int positions_encode(const struct positions *all, uint32_t shards, struct buffer *into);
/** @return 0, or MILL_ECORRUPT */
int positions_decode(struct positions *all, struct slice bytes, struct error *e);

/** Loads the positions and histories of a job that runs alone.
 *  @return 1; 0: the source has never run; MILL_ECORRUPT, MILL_EIO */
int positions_load(struct positions *all, struct store *store, uint16_t source, struct error *e);
/** Adds the histories to a batch, as they are after the running epoch. */
void positions_put_histories(const struct positions *all, uint16_t source,
                             struct store_batch *batch);
