/*
 * A cursor follows one partition through the ranges that were asked of it. It checks the mark,
 * packs messages into message batches, and says what the fetcher must do next.
 *
 *              partition_cursor_start        the last range ends
 *     STOPPED ────────────► READING ─────────────────► DONE
 *      ▲   ▲                 │   │
 *      │   └─────────────────┘   └─► LOST, REPLACED
 *      │     it must look again           │
 *      └──────────────────────────────────┘ partition_cursor_drop_mark, partition_cursor_skip
 *
 * A message batch ends only where it is full, where a range ends, or at partition_cursor_flush. So
 * ranges with an end give the same message batches each time, however the network has cut the
 * messages.
 *
 * Pure. Owner: the fetcher's thread.
 */
#pragma once

#include "connectors/kafka/source/message_batch.h"

struct kafka_range {
    uint32_t partition; /**< index among the source's positions */
    const char *topic;  /**< borrowed from them */
    int32_t number;
    struct kafka_position from;
    uint64_t to;    /**< the first offset after it; OFFSET_UNKNOWN: it has no end */
    bool may_skip;  /**< if `from` is lost, it goes on with what the topic has */
    bool may_adopt; /**< another message at the mark of `from` becomes the mark */
};

enum partition_cursor_state {
    PARTITION_CURSOR_STOPPED,
    PARTITION_CURSOR_READING,
    PARTITION_CURSOR_LOST,     /**< the partition does not have the offset that was asked for */
    PARTITION_CURSOR_REPLACED, /**< it has another message at the mark */
    PARTITION_CURSOR_DONE
};

/** Where message batches come from, and where they go. */
struct partition_cursor_message_batches {
    struct message_batch *(*get)(void *context);
    void (*put)(void *context, struct message_batch *p);
    void *context;
};

struct partition_cursor {
    enum partition_cursor_state state;
    const struct kafka_range *range; /**< that it is in; borrowed */
    const struct kafka_range *last;
    const struct partition_cursor_message_batches *message_batches;
    struct message_batch *open; /**< is being filled, or NULL */
    struct kafka_position at;
    bool is_sure;      /**< since its start, it has come to `at` in the right topic */
    bool is_suspect;   /**< it checks the mark again before it takes another message */
    bool mark_is_gone; /**< the next start does not look for it */
    bool seeks_mark;   /**< the last start did */
    bool may_skip;
    bool may_adopt;
    bool has_adopted; /**< another message at the mark; the fetcher reports and clears it */
};

/** Take the first range, and those after it that go on in its partition. @return how many */
uint32_t partition_cursor_init(struct partition_cursor *t, const struct kafka_range *ranges,
                               uint32_t count,
                               const struct partition_cursor_message_batches *message_batches);
void partition_cursor_deinit(struct partition_cursor *t);

/** @return the offset from which the fetcher must read */
uint64_t partition_cursor_start(struct partition_cursor *t);

/* What the brokers say. Only a cursor that is READING listens. */
void partition_cursor_message(struct partition_cursor *t, const struct message *m);
/** The partition has nothing from this offset on. */
void partition_cursor_end(struct partition_cursor *t, uint64_t offset);
void partition_cursor_out_of_range(struct partition_cursor *t);
/** The topic may have been replaced meanwhile. */
void partition_cursor_suspect(struct partition_cursor *t);

/** Of a range without an end: pass on what has come so far. */
void partition_cursor_flush(struct partition_cursor *t);

/** Go on without the mark if retention has removed only what was read.
 *  @param first  the partition's first offset. @return false: something is lost */
bool partition_cursor_drop_mark(struct partition_cursor *t, uint64_t first);
/** Go on from the partition's first offset, if the cursor may. @param e  what was lost, either way
 *  @return 0, or MILL_EREFUSED */
int partition_cursor_skip(struct partition_cursor *t, uint64_t first, struct error *e);
