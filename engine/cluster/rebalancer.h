/*
 * The rebalancer: a thread that does the instance's waiting for the brokers, but for transactions.
 * It prepares each assignment in the same way, whether the instance starts, the group has
 * rebalanced, a transaction has failed, or another script takes over:
 *
 *     topics ─► producer ─► assignment ─► fence the dead ─► catch up ─► claim
 *
 * During an assignment it listens to the group, trims the repartition topic, and, for a standby,
 * follows the shards of the others.
 *
 * @thread the coordinator calls these functions, which do not wait
 */
#pragma once

#include "cluster/assignment.h"

struct rebalancer;

/** Share and store are borrowed. rebalancer_close is needed in any case. @return as
 * kafka_client_open
 */
int rebalancer_open(struct rebalancer **result, const struct share *share, struct store *store,
                    struct source_wakeup wakeup, struct error *e);
/** share.is_stopped is set. Returns when the thread has ended, and the group is left. */
void rebalancer_close(struct rebalancer *k);

/** Give back the assignment, if one was taken, and ask for the next. @param logs  the rebalancer
 * owns them */
void rebalancer_ask(struct rebalancer *k, struct changelogs *logs);
/** @param turn  out: NULL if it is not ready; then the wakeup rings when it is
 *  @return 0, or why there will be no assignment with these changelogs */
int rebalancer_take(struct rebalancer *k, struct assignment **assignment, struct error *e);
/** Whether the rebalancer wants the assignment back. The wakeup rings when that begins. */
bool rebalancer_must_reassign(struct rebalancer *k);
