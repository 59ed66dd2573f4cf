/*
 * The keeper: a thread that does the instance's waiting for the brokers, but for transactions. It
 * prepares each turn in the same way, whether the instance starts, the group has rebalanced, a
 * transaction has failed, or another script takes over:
 *
 *     topics ─► producer ─► assignment ─► fence the dead ─► catch up ─► claim
 *
 * During a turn it listens to the group, trims the repartition topic, and, for a standby, follows
 * the shards of the others.
 *
 * @thread the coordinator calls these functions, which do not wait
 */
#pragma once

#include "cluster/turn.h"

struct keeper;

/** Share and store are borrowed. keeper_close is needed in any case. @return as kafka_client_open
 */
int keeper_open(struct keeper **result, const struct share *share, struct store *store,
                struct source_bell bell, struct error *e);
/** share.is_stopped is set. Returns when the thread has ended, and the group is left. */
void keeper_close(struct keeper *k);

/** Give back the turn, if one was taken, and ask for the next. @param logs  the keeper owns them */
void keeper_ask(struct keeper *k, struct changelogs *logs);
/** @param turn  out: NULL if it is not ready; then the bell rings when it is
 *  @return 0, or why there will be no turn with these changelogs */
int keeper_take(struct keeper *k, struct turn **turn, struct error *e);
/** Whether the keeper wants the turn back. The bell rings when that begins. */
bool keeper_is_restless(struct keeper *k);
