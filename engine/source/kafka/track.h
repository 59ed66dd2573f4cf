/*
 * A track follows one partition through the ranges that were asked of it. It checks the mark, packs
 * messages into parcels, and says what the fetcher must do next.
 *
 *              track_start        the last range ends
 *     STOPPED ────────────► READING ─────────────────► DONE
 *      ▲   ▲                 │   │
 *      │   └─────────────────┘   └─► LOST, REPLACED
 *      │     it must look again           │
 *      └──────────────────────────────────┘ track_skip
 *
 * A parcel ends only where it is full, where a range ends, or at track_flush. So ranges with an end
 * give the same parcels each time, however the network has cut the messages.
 *
 * Pure. Owner: the fetcher's thread.
 */
#pragma once

#include "source/kafka/parcel.h"

struct kafka_range {
    uint32_t partition; /**< index among the source's positions */
    const char *topic;  /**< borrowed from them */
    int32_t number;
    struct kafka_position from;
    uint64_t to;   /**< the first offset after it; OFFSET_UNKNOWN: it has no end */
    bool may_skip; /**< if `from` is lost, it goes on with what the topic has */
};

enum track_state {
    TRACK_STOPPED,
    TRACK_READING,
    TRACK_LOST,     /**< the partition does not have the next offset */
    TRACK_REPLACED, /**< it has another message at the mark */
    TRACK_DONE
};

/** Where parcels come from, and where they go. */
struct track_parcels {
    struct parcel *(*get)(void *context);
    void (*put)(void *context, struct parcel *p);
    void *context;
};

struct track {
    enum track_state state;
    const struct kafka_range *range; /**< that it is in; borrowed */
    const struct kafka_range *last;
    const struct track_parcels *parcels;
    struct parcel *open; /**< is being filled, or NULL */
    struct kafka_position at;
    bool is_sure;      /**< since its start, it has come to `at` in the right topic */
    bool is_suspect;   /**< it checks the mark again before it takes another message */
    bool mark_is_gone; /**< the next start does not look for it */
    bool seeks_mark;   /**< the last start did */
    bool may_skip;
};

/** Take the first range, and those after it that go on in its partition. @return how many */
uint32_t track_init(struct track *t, const struct kafka_range *ranges, uint32_t count,
                    const struct track_parcels *parcels);
void track_deinit(struct track *t);

/** @return the offset from which the fetcher must read */
uint64_t track_start(struct track *t);

/* What the brokers say. Only a track that is READING listens. */
void track_message(struct track *t, const struct message *m);
/** The partition has nothing from this offset on. */
void track_end(struct track *t, uint64_t offset);
void track_out_of_range(struct track *t);
/** The topic may have been replaced meanwhile. */
void track_suspect(struct track *t);

/** Of a range without an end: pass on what has come so far. */
void track_flush(struct track *t);

/** Go on from the partition's first offset, if the track may. @param e  what was lost, either way
 *  @return 0, or MILL_EREFUSED */
int track_skip(struct track *t, uint64_t first, struct error *e);
