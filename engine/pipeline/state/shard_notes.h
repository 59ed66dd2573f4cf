/*
 * Notes of a shard: what moves with it to another instance of a cluster, besides the states of its
 * keys. They are stored as the state of an operator that no script has, so they have a changelog
 * like any other state. Only the notes of shards that the instance owns are up to date.
 *
 *     exchange   the offset in the repartition topic, and the reports and watermarks that the
 *                shard has sent and received (cluster/exchange/kafka_exchange.h)
 *     source     for each source, the positions of the shard's partitions. Without it, the
 *                option `start` applies (source/kafka/positions.h)
 *     time       for each event time and partition, its largest time and how long it has been
 *                idle (cluster/exchange/shard_times.h)
 *
 * cluster/roster.h, cluster/forward/route.h and job/epoch/stored_clock.h describe further notes.
 *
 * @thread any
 */
#pragma once

#include "pipeline/state/store.h"

#define SHARD_NOTES_OPERATOR 0

void shard_note_put(struct store_batch *b, uint32_t shard, const char *name, struct slice value);
void shard_note_remove(struct store_batch *b, uint32_t shard, const char *name);
/** Append a note's value. @return 1; 0: there is no such note; or what store_get returns */
int shard_note_find(struct store *s, uint32_t shard, const char *name, struct buffer *value,
                    struct error *e);
