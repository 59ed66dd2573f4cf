/*
 * The exchange of a cluster (job/epoch/exchange.h), over Kafka. An epoch writes the records for a
 * stage to the repartition topic, in its transaction. The stage runs over the records that earlier
 * transactions wrote there.
 *
 *     workers' shuffles ─merge─► kafka_exchange_send ─► partition N ─► take ─► shard N
 *
 * A message is: "\xffmill"; u8 version; u32 count; string address; `count` entries
 * (pipeline/flow/packed_run.h). The address names the stage (stage_address.h). If it is empty, a
 * shard table follows instead (watermark_exchange.h). A message with any other start belongs to
 * another program, and is ignored.
 *
 * Messages of changing rows (pipeline/flow/change.h) have version 2, and all others version 1. They
 * have a u8 before the entries: 1 if the message begins within a group, plus 2 if it ends so.
 *
 * A reader must get all changes of a row in one epoch, so messages end between groups. A group is
 * split only when its message reaches 8 MiB, 16 times the usual size. The receiver then holds all
 * messages of that shard, without advancing its offset, until every split group is complete.
 *
 * Owner: the coordinator. kafka_exchange_send runs in the background.
 */
#pragma once

#include "cluster/exchange/watermark_exchange.h"
#include "job/epoch/exchange.h"
#include "pipeline/client/kafka_producer.h"

/**
 * For job_options.exchange_ops. The functions below accept only an exchange opened through
 * kafka_exchange_ops.
 */
extern const struct exchange_ops kafka_exchange_ops;

/** How far committed epochs have read a shard's partition, according to the store.
 *  @return 0, or as store_get. @thread any */
int kafka_exchange_find_offset(struct store *s, uint32_t shard, int64_t *offset, struct error *e);
/** Initialise blank watermarks for a job that was compared with its store. */
void kafka_exchange_init_watermarks(struct watermark_exchange *w, const struct job *job,
                                    uint32_t shards);
/** Read a shard's note into the watermarks. @return 0, MILL_ECORRUPT, MILL_EIO */
int kafka_exchange_load_note(struct watermark_exchange *w, const struct job *job, uint32_t shard,
                             int64_t *offset, struct error *e);
void kafka_exchange_put_note(const struct watermark_exchange *w, uint32_t shard, int64_t offset,
                             struct store_batch *batch);
/** Return the exchange's watermarks, valid until the exchange is closed. Open to tests. */
struct watermark_exchange *kafka_exchange_watermarks(struct exchange *base);

/**
 * Whether the topic lacks a shard's next message. A later owner may have read and deleted it while
 * this instance was frozen. Nothing is taken until a reassignment, which fails if the message is
 * lost.
 */
bool kafka_exchange_has_gap(const struct exchange *base);

/** Send records and watermarks in the open transaction. Add the positions of all input to
 *  `offsets`. @return 0, MILL_EIO, or as kafka_producer_send */
int kafka_exchange_send(struct exchange *base, struct kafka_producer *producer,
                        rd_kafka_topic_partition_list_t *offsets, struct error *e);

/** Stop reading the sources, and let the records in the topic arrive. Call it between epochs, and
 *  again after each reassignment.
 *  @param token  below 2^48; the same on all instances, and new for each drain. 0 ends the drain */
void kafka_exchange_drain(struct exchange *base, uint64_t token);
/** Whether this instance's shards have received and sent their last records. */
bool kafka_exchange_is_drained(const struct exchange *base);
