/*
 * A parcel: the messages of one block. The fetcher fills it, the coordinator hands it out, a worker
 * reads it, and then it is filled again.
 *
 * Owner: one of these threads at a time.
 */
#pragma once

#include "data/messages.h"
#include "source/kafka/positions.h"
#include "source/reader.h"

struct parcel {
    struct parcel *next;         /**< in its owner's list */
    uint32_t partition;          /**< index among the source's positions */
    struct messages messages;    /**< may be empty: markers of transactions have offsets, too */
    struct kafka_position after; /**< where the partition goes on */
    bool is_at_end;              /**< the partition, or the range that was asked for, ends there */
    uint32_t taken;              /**< messages that parcel_split has moved to other parcels */
};

/** What an epoch may still take. It ends with the message in which its last byte lies. */
struct parcel_budget {
    uint64_t bytes;
    uint64_t records;
};

/** Reads a block whose `input` is a parcel. */
extern const struct source_reader_ops parcel_reader;

/** An empty one. @param spares  a list; its first is taken, if it has one */
struct parcel *parcel_create(struct parcel **spares);
/** Destroy it and the rest of its list. @param p  may be NULL */
void parcels_destroy(struct parcel *p);
uint64_t parcel_bytes(const struct parcel *p);

/** Subtract a parcel from a budget. @return false, and nothing changes: it must be split */
bool parcel_charge(const struct parcel *p, struct parcel_budget *budget);
/** Move as many of the next messages into an empty parcel as the budget allows, and subtract them.
 *  @param budget  is not used up. @return whether messages are left */
bool parcel_split(struct parcel *p, struct parcel_budget *budget, struct parcel *head);
