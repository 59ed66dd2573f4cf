/*
 * The rebalancer: a thread that does the instance's waiting for brokers, except in transactions.
 * It prepares each assignment in the same way, whether the instance starts, the group has
 * rebalanced, a transaction has failed, or another script takes over:
 *
 *     topics ─► producer ─► shards ─► fence former owners ─► catch up ─► claim
 *
 * During an assignment it polls the group and trims the repartition topic. On a standby it also
 * follows the shards of other instances, and copies all shards before it first joins. If the group
 * gives it no shards for three session time-outs, it joins again with a new client.
 *
 * @thread the coordinator calls these functions, which do not wait
 */
#pragma once

#include "cluster/assignment.h"
#include "pipeline/source/outage.h"

struct rebalancer;

/** Share and store are borrowed. rebalancer_close is needed in any case.
 *  @return as kafka_client_open */
int rebalancer_open(struct rebalancer **result, const struct share *share, struct store *store,
                    struct source_wakeup wakeup, struct error *e);
/** share.is_stopped must be set. Waits for the thread to end, and leaves the group. */
void rebalancer_close(struct rebalancer *r);

/**
 * Give back the assignment, if it was taken, and ask for the next assignment.
 * @param logs  the rebalancer takes ownership
 */
void rebalancer_ask(struct rebalancer *r, struct changelogs *logs);
/** @param assignment  out: NULL if it is not ready; the wakeup is called when it is
 *  @return 0, or why there will be no assignment with these changelogs */
int rebalancer_take(struct rebalancer *r, struct assignment **assignment, struct error *e);
/** Whether the rebalancer wants the assignment back. The wakeup is called when this changes. */
bool rebalancer_must_reassign(struct rebalancer *r);
/** Whether the assignment still holds, as far as the instance can know. */
bool rebalancer_is_member(struct rebalancer *r);

/**
 * @return whether the rebalancer has waited for more than three session time-outs; `wait` says for
 *         what
 */
bool rebalancer_find_wait(const struct rebalancer *r, struct outage *wait);
/** Return how often the rebalancer has given up waiting for the group, and joined again. */
uint64_t rebalancer_rejoins(const struct rebalancer *r);
