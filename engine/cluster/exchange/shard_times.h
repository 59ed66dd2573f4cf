/*
 * Connects the watermark exchange to the sources and the store. The times of a source partition are
 * stored as a note of its shard, so they move with the shard.
 *
 * In a single job, the stages report the ends of the windows that the clock has closed. Here they
 * cannot, because output watermarks are sent before the stages use them. So an instance searches
 * the store's index by time between its watermark and the clock, and follows the highest watermark
 * of the others. When no window is open, the cluster makes no transactions.
 *
 * Owner: the coordinator. shard_times_commit_into runs in the background.
 */
#pragma once

#include "cluster/exchange/watermark_exchange.h"
#include "job/start/job.h"

/** Return the name of the note with a partition's times. @owns the caller */
char *shard_times_name_note(const struct job *job, uint32_t event, uint32_t source,
                            const char *topic, int32_t partition);
/** Fill an empty watermark from the notes. The sources and `x` already have their new shards.
 *  @return 0, MILL_ECORRUPT, MILL_EIO */
int shard_times_load(const struct job *job, const struct watermark_exchange *x, uint32_t event,
                     struct watermark *w, struct error *e);
/** The watermarks have advanced: decide what the shards send in this epoch.
 *  @param has_records   whether the epoch has records, from a source or from another shard
 *  @param held_sources  whether the epoch had no chance to read new records from the sources */
void shard_times_announce(const struct job *job, struct watermark_exchange *x,
                          struct watermark *marks, bool has_records, bool held_sources);
void shard_times_commit_into(const struct job *job, uint32_t event, const struct watermark *w,
                             struct store_batch *batch);
