/*
 * An instance's forwarded outputs. docs/internals/forwarding.md explains them.
 *
 *     epoch ─► forwarders_send ─► the output's topic ─► the owner's forwarder ─► the target
 *
 * Each shard's note "outputs" lists the routes that have a topic. So an instance with an empty disk
 * notices a topic that was deleted, and delivers the rows of an output that the script has lost.
 *
 * @thread the coordinator; forwarders_prepare and forwarders_send on the thread that commits
 */
#pragma once

#include "job/start/job.h"
#include "pipeline/client/kafka_producer.h"
#include "pipeline/output/backlog.h"
#include "pipeline/output/row_counts.h"

struct forwarders;

/** Both arguments are borrowed. */
struct forwarders *forwarders_create(const struct share *share, const struct data_folder *data);
void forwarders_destroy(struct forwarders *all);

/** An assignment begins, and the store has the notes of its shards.
 *  @param job  runs the cluster's script; NULL: deliver what waits, by the notes alone
 *  @return 0, MILL_ECORRUPT, MILL_EIO */
int forwarders_assign(struct forwarders *all, const struct job *job, uint32_t shards,
                      struct error *e);

/** Before each transaction: see that the topics exist, and add the notes that have changed.
 *  @return as topics_create */
int forwarders_prepare(struct forwarders *all, struct store_batch *batch, struct error *e);
/** Add an output's rows to the transaction. @param output  its index in the graph */
int forwarders_send(struct forwarders *all, uint32_t output, struct rows_reader *rows,
                    struct kafka_producer *producer, struct error *e);

/** No more epochs follow: begin to deliver all that is committed. */
void forwarders_finish(struct forwarders *all);
/**
 * Wait until each output has delivered all that is committed, or is down.
 * @param until_us  by clock_elapsed_us  @return false: that time has come first
 */
bool forwarders_wait(struct forwarders *all, int64_t until_us);
/** @return 0; MILL_EDOWN: rows may be left */
int forwarders_check_done(const struct forwarders *all, struct error *e);

/** Count the routes that the script does not have. */
uint32_t forwarders_removed_count(const struct forwarders *all);
/** Fill in the figures of the instance's shards.
 *  @param target  of an output of the script; NULL: of the removed route with this index */
void forwarders_figures(const struct forwarders *all, const char *target, uint32_t removed,
                        struct output_backlog *b, struct row_totals *totals);
/** Return the figures that only the kind of an output has, or NULL if it is not forwarded.
 *  @param all  may be NULL */
const struct figures *forwarders_own_figures(const struct forwarders *all, uint32_t output);
