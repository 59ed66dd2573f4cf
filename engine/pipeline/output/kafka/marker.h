/*
 * The mark of a Kafka output (output/mark.h). It is the committed offset of a consumer group that
 * has no members, because a transaction can commit offsets together with messages:
 *
 *     offset     the epoch
 *     metadata   the rest, as mark_to_text gives it
 *
 * @thread the publishing thread
 */
#pragma once

#include "pipeline/client/kafka_producer.h"
#include "pipeline/flow/graph.h"
#include "pipeline/flow/share.h"
#include "pipeline/output/mark.h"

/** All borrowed. */
struct marker {
    struct kafka_producer_spec client; /**< the group's name is the transactional id */
    const char *topic; /**< an offset needs an existing partition: this topic's first is used */
};

/** Returns the name of an output's group. A topic that jobs read has one for all writers, so that
 *  a second one meets the mark of the first. @owns the caller */
char *marker_name(const char *job_name, const struct graph_output *output);
/** @param name  from marker_name; borrowed */
struct marker marker_in_cluster(const struct share *share, const struct graph_output *output,
                                const char *name);

/**
 * @param is_fenced wait for a transaction that is ending. Before a fence, a transaction that a
 *                  crash left open would make the call wait until it times out
 * @return as kafka_wait_end
 */
int marker_read(const struct marker *m, bool is_fenced, struct mark *found, struct error *e);
/** Fence the topic's writer, and put a cluster's mark in place of its own. */
int marker_take(const struct marker *m, const struct share *share,
                const struct graph_output *output, struct error *e);
/** Commit the producer's transaction, and the mark with it. */
enum kafka_outcome marker_commit(const struct marker *m, struct kafka_producer *producer,
                                 const struct mark *mark, struct error *e);

/** An offset that no tidemill has written counts as no mark. Open to tests. */
struct mark marker_parse(int64_t offset, struct slice metadata);
