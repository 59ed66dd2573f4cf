/*
 * The shuffle between the instances of a cluster. What an epoch gathers for a stage goes into the
 * repartition topic, in its transaction. The stage runs over what earlier transactions put there.
 *
 *     workers' shuffles ─merge─► exchange_send ─► partition N ─► exchange_take ─► shard N
 *
 * A message is: "\xffmill"; u8 version; u32 count; string channel; so many entries
 * (flow/packed_run.h). The channel names the stage. If it is empty, a shard table follows instead
 * (flow/watermark_exchange.h). A message that begins otherwise is another program's, and is
 * ignored.
 *
 * Owner: the coordinator. exchange_commit_into and exchange_send may run aside.
 */
#pragma once

#include "client/kafka_producer.h"
#include "epoch/pool.h"
#include "flow/watermark_exchange.h"
#include "start/job.h"

struct exchange;

/** It has no shards yet. @param job  is open, and has a share. @return as kafka_client_open */
int exchange_open(struct exchange **result, const struct job *job, const struct pool *pool,
                  struct error *e);
/** @param x  may be NULL */
void exchange_close(struct exchange *x);
/** Forget all that was not committed, and go on from the notes of the share's shards.
 *  @return 0, MILL_ECORRUPT, MILL_EIO */
int exchange_reassign(struct exchange *x, struct error *e);
/** How far committed epochs have read a shard's partition, as the store knows it.
 *  @return 0, or as store_get. @thread any */
int exchange_find_offset(struct store *s, uint32_t shard, int64_t *offset, struct error *e);
/** Valid until exchange_close. */
struct promises *exchange_watermarks(struct exchange *x);

/** A run of an epoch begins. One that runs again keeps what it has taken. */
void exchange_begin(struct exchange *x, struct host_epoch *of);
/** Take what has come. The pool's `notify` is called when there is more.
 *  @return 0; 1: the epoch has enough; MILL_ECORRUPT; as kafka_inbox_take */
int exchange_take(struct exchange *x, struct error *e);
/** Whether the running epoch has had no chance to see what is new in the sources. */
bool exchange_holds_sources(const struct exchange *x);
/** The most records that it has taken for one stage. */
uint64_t exchange_count(const struct exchange *x);
/** The shards for which a stage runs in this epoch. */
uint32_t exchange_shards(const struct exchange *x, uint32_t stage);
/** Give a stage's task the records that were taken, if the stage is exchanged. */
void exchange_fill_task(struct exchange *x, struct stage_task *task);

/** Add the notes that have changed. There is one if the epoch has anything to send. */
void exchange_commit_into(const struct exchange *x, struct store_batch *batch);
/** Send records and promises in the open transaction, and add how far all input was read.
 *  @return 0, MILL_EIO, or as kafka_producer_send */
int exchange_send(struct exchange *x, struct kafka_producer *producer,
                  rd_kafka_topic_partition_list_t *offsets, struct error *e);
void exchange_committed(struct exchange *x);

/** Read no sources, and let the records that are on their way arrive. Call it between epochs, and
 *  again after exchange_reassign.
 *  @param token  below 2^48; the same on all instances, and new for each drain. 0 ends the drain */
void exchange_drain(struct exchange *x, uint64_t token);
/** Whether the running epoch belongs to a drain. */
bool exchange_is_draining(const struct exchange *x);
/** Whether this instance's shards have got and sent their last records. */
bool exchange_is_drained(const struct exchange *x);
