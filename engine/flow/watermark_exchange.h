/*
 * How the shards of a cluster agree on event time. Each one sends its column of a shard table to
 * all shards, after its records:
 *
 *     reports    how far its source partitions have come. From all reports, each instance works
 *                out the watermark that a single job would have
 *     promises   for each stage, a watermark below which it sends no more records
 *
 * A shard closes windows by the least promise that it has heard, and an instance judges lateness by
 * the least promise that it has made. So no record arrives late, wherever the shards move.
 *
 * A *drain* is a promise to send nothing more at all, made for one stage after the other.
 *
 * docs/internals/exchange.md has the reasons. Pure. Owner: the coordinator.
 */
#pragma once

#include "flow/graph.h"
#include "flow/shard_table.h"
#include "flow/watermark.h"

/** A shard table as it was committed, and as the running epoch makes it. */
struct shard_table_pair {
    struct shard_table now;
    struct shard_table next;
};

struct promises {
    const struct graph *graph; /**< borrowed */
    uint32_t shards;           /**< of this instance */
    uint64_t *names;           /**< of the shard tables' rows */
    struct shard_table_pair told;
    struct shard_table_pair heard[SHARD_COUNT]; /**< by the shard that hears */
    uint64_t drain; /**< the token of the drain that the running epoch is in; 0: there is none */
};

/** Whether a stage gets its records through the repartition topic. Others stay in the instance. */
static inline bool stage_is_exchanged(const struct graph_stage *s)
{
    return s->spread == SPREAD_KEYS && s->shows == 0;
}

/** @param stages, events  for each one a name that all instances agree on */
void watermark_exchange_init(struct promises *p, const struct graph *g, uint32_t shards,
                             char *const *stages, char *const *events);
/** @param p  may be all zero */
void watermark_exchange_deinit(struct promises *p);

/** Append what moves with a shard, as it is after the running epoch. */
void watermark_exchange_save(const struct promises *p, uint32_t shard, struct buffer *into);
/** @return false: it is damaged */
bool watermark_exchange_load(struct promises *p, uint32_t shard, struct slice saved);
/** Let a new watermark go on from where the shards' last owners were. */
void watermark_exchange_resume(const struct promises *p, uint32_t event, struct watermark *w);

/* An epoch calls these in order. One that runs again keeps what it has heard. */

/** The watermark by which this instance judges what it sends to a stage. */
int64_t watermark_exchange_made(const struct promises *p, uint32_t stage, uint32_t event);
/** Tell a watermark what the shards of other instances report, before it advances. */
void watermark_exchange_inform(const struct promises *p, uint32_t event, struct watermark *w);
/** Decide what the shards tell in this epoch.
 *  @param marks  by event time, advanced; their partitions have their shards
 *  @param waits  the instance may have windows or timers that wait for a watermark */
void watermark_exchange_make(struct promises *p, const struct watermark *marks, bool waits);
/** A shard's watermark for a stage, before or after the running epoch. */
int64_t watermark_exchange_heard(const struct promises *p, uint32_t shard, uint32_t stage,
                                 uint32_t event, bool next);
/** The shards for which a stage runs even without records. */
uint32_t watermark_exchange_running(const struct promises *p, uint32_t stage);
/** Whether `told.next` must be sent. */
bool watermark_exchange_have_news(const struct promises *p);
void watermark_exchange_committed(struct promises *p);

/** Whether all stages of this instance's shards have had their last record in the drain. */
bool watermark_exchange_are_drained(const struct promises *p);
