/*
 * The committer of a cluster. An epoch is committed when its transaction is:
 *
 *     rows for topics, shuffled rows, changes of states and notes ─► offsets ─► commit ─► store
 *
 * If the transaction fails, or its outcome is unknown, the store gets none of its changes and the
 * assignment ends. The next assignment learns the outcome by reading the changelogs.
 *
 * Rows for databases and files go into topics too (cluster/forward/forwarders.h).
 * Rows of other outputs wait in the local outbox. They are written just before the commit, and are
 * published even if that fails. So they go out at least once.
 *
 * A state that comes back with a rollback has missed the changes made under the withdrawn script.
 * So each shard's first transaction records an edit of the state's producers, which makes them emit
 * all their rows again.
 *
 * @thread the thread that commits
 */
#pragma once

#include "cluster/assignment.h"
#include "cluster/forward/forwarders.h"
#include "job/epoch/commit.h"

struct kafka_committer {
    struct committer base;
    struct share *share;
    struct assignment *assignment; /**< NULL: between assignments */
    struct forwarders *forwarders; /**< set by its owner; NULL in tests */
};

void kafka_committer_init(struct kafka_committer *x, struct share *share);
/** @return NULL: the job runs alone. @thread the coordinator */
const struct forwarders *kafka_committer_forwarders(const struct job *job);
