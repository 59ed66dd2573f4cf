/*
 * Counts the rows that wait in a route's topic, for `stats`. Offsets cannot tell that, so it reads
 * the messages once more, and keeps none. It is open only while the target is down or far behind.
 *
 * No function waits for a broker.  @thread a courier's
 */
#pragma once

#include "cluster/courier/parcel.h"
#include "cluster/kafka_inbox.h"

/** All zero: closed. */
struct tally {
    struct kafka_inbox *inbox;
    struct tally_shard {
        int64_t from;
        int64_t next;
        struct row_load load; /**< of the messages between the two */
    } shards[SHARD_COUNT];
};

/** Count some more. It opens, or begins again, unless it counts from these offsets already.
 *  @param from  by shard  @return whether more messages may be ready */
bool tally_count(struct tally *t, const struct kafka_inbox_spec *spec, uint32_t shards,
                 const int64_t *from);
/** The target has taken a shard's messages up to an offset. */
void tally_remove(struct tally *t, uint32_t shard, struct row_load sent, int64_t end);
void tally_close(struct tally *t);
