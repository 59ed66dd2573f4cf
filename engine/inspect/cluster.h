/*
 * Answers `tidemill jobs --cluster`. A thread of libuv's pool asks the brokers
 * (cluster/cluster_status.h). The answer is false if the job runs alone, and otherwise a map:
 *
 *     cluster, instance   names
 *     instances           list of names
 *     shards              list of {shard, state, instance}; without instance if it has none
 *     partitions          list of {topic, partition, shard, role, offset, end}; -1 is "not known"
 *
 * @thread the coordinator
 */
#pragma once

#include "run/runner.h"

/** @param done  gets the answer or an error, unless the job ends first */
void inspect_cluster_begin(struct runner *r,
                           void (*done)(void *context, const struct buffer *answer,
                                        const struct error *e),
                           void *context);
