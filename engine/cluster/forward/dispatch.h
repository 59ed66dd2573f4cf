/*
 * Writes an epoch's rows for one route into its topic, as part of the epoch's transaction.
 * A row with a key goes to the shard of that key's hash, and a row without a key to the route's
 * home. So the rows that replace each other stay in one order, whichever instances have made them.
 *
 * If each instance used a home of its own, rows could overtake each other after a rebalance, and
 * each writer of files would learn other columns.
 *
 * @thread the thread that commits
 */
#pragma once

#include "cluster/forward/route.h"
#include "pipeline/client/kafka_producer.h"
#include "pipeline/flow/rows.h"

struct dispatch;

/**
 * Create a dispatch, usable until a transaction fails.
 * @param route  borrowed
 * @param script  as in a row_message
 */
struct dispatch *dispatch_create(const struct route *route, uint64_t script);
/** @param d  may be NULL */
void dispatch_destroy(struct dispatch *d);

/** @return the error of the producer or the reader, or 0 */
int dispatch_send(struct dispatch *d, struct rows_reader *rows, struct kafka_producer *producer,
                  struct error *e);
