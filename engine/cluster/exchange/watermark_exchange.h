/*
 * How the shards of a cluster agree on event time. After its records, each shard sends its column
 * of a shard table to all shards. The column has:
 *
 *     a report            how far its source partitions have come. From all reports, each instance
 *                         computes the watermark that a single job would have
 *     output watermarks   for each stage, a time below which the shard sends no more records
 *
 * A shard closes windows by the least output watermark that it has received. An instance judges
 * lateness by the least output watermark that it has sent. So no record arrives late, wherever the
 * shards move.
 *
 * In a *drain*, each shard announces that it has sent its last record, one stage after the other.
 *
 * When all partitions are idle, the watermark jumps to the end of the last window with a result
 * that the clock has reached. For sessions, timers, outer joins and `fill`, the store does not tell
 * that time, so it may go as far as the clock. A job with correct_for sends a second set of output
 * watermarks, which only records advance.
 *
 * Shards also report the largest time that their instance believes. If that advances and is not
 * well ahead of the clock, the others know that the feed as a whole is on time, even if their own
 * partitions are ahead.
 *
 * docs/internals/exchange.md has the reasons. Pure. Owner: the coordinator.
 */
#pragma once

#include "cluster/exchange/shard_table.h"
#include "pipeline/flow/graph.h"
#include "pipeline/flow/watermark.h"

/**
 * A bit of a drain's token: the drain also brings all stages to one watermark, as a single job has.
 */
#define DRAIN_ALIGNS ((uint64_t)1 << 47)

/** A shard table as it was committed, and as the running epoch makes it. */
struct shard_table_pair {
    struct shard_table now;
    struct shard_table next;
};

struct watermark_exchange {
    const struct graph *graph; /**< borrowed */
    uint32_t shards;           /**< of this instance */
    uint64_t *names;           /**< of the shard tables' rows */
    struct shard_table_pair sent;
    struct shard_table_pair received[SHARD_COUNT]; /**< by receiving shard */
    uint64_t drain; /**< the token of the running epoch's drain; 0: no drain */
};

/** Whether a stage gets its records through the repartition topic. Others stay in the instance. */
static inline bool stage_is_exchanged(const struct graph_stage *s)
{
    return s->spread == SPREAD_KEYS && !s->is_local;
}

/** @param stages, events for each stage and event time, a name that all instances agree on */
void watermark_exchange_init(struct watermark_exchange *x, const struct graph *g, uint32_t shards,
                             char *const *stages, char *const *events);
/** @param x  may be all zero */
void watermark_exchange_deinit(struct watermark_exchange *x);

/** Append a shard's tables, as they are after the running epoch. */
void watermark_exchange_save(const struct watermark_exchange *x, uint32_t shard,
                             struct buffer *into);
/** @return false: `saved` is damaged */
bool watermark_exchange_load(struct watermark_exchange *x, uint32_t shard, struct slice saved);
/** Let a new watermark continue where the shards' previous owners stopped. */
void watermark_exchange_resume(const struct watermark_exchange *x, uint32_t event,
                               struct watermark *w);

/* An epoch calls these in order. A replay keeps what the first run received. */

/**
 * Return the number to pass as the stage to watermark_exchange_sent and _received, to get the
 * watermark that records alone have earned. Only a job with correct_for sends that watermark.
 */
static inline uint32_t watermark_exchange_earned(const struct watermark_exchange *x, uint32_t stage)
{
    return x->graph->stage_count + stage;
}

/** This instance's least output watermark for a stage. Older records are late. */
int64_t watermark_exchange_sent(const struct watermark_exchange *x, uint32_t stage, uint32_t event);
/** Add the reports of other instances' shards to a watermark, before it advances. */
void watermark_exchange_add_reports(const struct watermark_exchange *x, uint32_t event,
                                    struct watermark *w);
/** The highest watermark that another instance has reported. */
int64_t watermark_exchange_furthest(const struct watermark_exchange *x, uint32_t event);
/** Decide what the shards send in this epoch.
 *  @param marks  by event time, advanced; their partitions have their shards
 *  @param waits  the instance may have windows or timers that wait for a watermark */
void watermark_exchange_announce(struct watermark_exchange *x, const struct watermark *marks,
                                 bool waits);
/** The least watermark that a shard has received for a stage, before or after this epoch. */
int64_t watermark_exchange_received(const struct watermark_exchange *x, uint32_t shard,
                                    uint32_t stage, uint32_t event, bool next);
/** The shards for which a stage runs even without records. */
uint32_t watermark_exchange_running(const struct watermark_exchange *x, uint32_t stage);
/** Whether `sent.next` must be sent. */
bool watermark_exchange_has_changes(const struct watermark_exchange *x);
void watermark_exchange_committed(struct watermark_exchange *x);

/** How far this instance's shards are in the drain. It grows by one for each stage. */
uint32_t watermark_exchange_drain_level(const struct watermark_exchange *x);
/** Whether what the running epoch has received lets it raise that level. */
bool watermark_exchange_can_drain_further(const struct watermark_exchange *x);
/** Whether all stages of this instance's shards have had their last record in the drain. */
bool watermark_exchange_is_drained(const struct watermark_exchange *x);
/** Return this instance's shards whose stages have all had their last record in the drain. */
uint32_t watermark_exchange_drained_shards(const struct watermark_exchange *x);

/* The functions below convert between a single job and a cluster. `x` has all shards. */

/** Set the tables as if all shards had sent and received a single job's watermark. */
void watermark_exchange_spread(struct watermark_exchange *x, uint32_t event,
                               const struct watermark *w);
/**
 * Reverse watermark_exchange_spread, after a drain with DRAIN_ALIGNS.
 * @return false: stages or shards differ
 */
bool watermark_exchange_join(const struct watermark_exchange *x, uint32_t event,
                             struct watermark *w);
