/*
 * What a cluster adds to event time (epoch/times.h): the times of a source partition move with its
 * shard, as a note, and watermarks become promises.
 *
 * Owner: the coordinator. shard_times_commit_into may run aside.
 */
#pragma once

#include "epoch/exchange.h"

/** Fill an empty watermark from the notes. The sources and the exchange have their new shards.
 *  @return 0, MILL_ECORRUPT, MILL_EIO */
int shard_times_load(const struct job *job, struct exchange *x, uint32_t event, struct watermark *w,
                     struct error *e);
/** The watermarks have advanced: make the epoch's promises. @param has_read  from a source */
void shard_times_promise(const struct job *job, struct exchange *x, struct watermark *marks,
                         bool has_read);
void shard_times_commit_into(const struct job *job, uint32_t event, const struct watermark *w,
                             struct store_batch *batch);
