/*
 * The --reread orders of a received source. A receiver has its position in the log, but an order is
 * committed with a batch. So the store keeps the order until the log shows that it was obeyed:
 *
 *     META "L" u16 source -> u64 end of the log, then each name and a zero byte
 *
 * The order is *owed* for as long as the log ends there. A receiver therefore appends nothing
 * between rereads_owe and a reload's commit, and its next record has the new position.
 *
 * @thread the coordinator
 */
#pragma once

#include "base/text.h"
#include "pipeline/source/received/receiver_log.h"
#include "pipeline/state/store.h"

/** In place of a name: the job comes from a backup, so take snapshots if changes are lost. */
#define REREADS_RESTORED "\n"

struct rereads {
    struct receiver_log *log;
    struct texts asked; /**< names that the next commit takes; a reload may still fail */
    uint64_t asked_at;  /**< the log's end at rereads_owe; 0: it was not called */
    struct texts names; /**< of the last committed order */
    uint64_t at;        /**< the log's end then; 0: no order was committed */
};

/** @return 0, MILL_ECORRUPT, or what store_get returns. Call rereads_close in any case */
int rereads_open(struct rereads *r, struct receiver_log *log, struct store *store, uint16_t source,
                 struct error *e);
void rereads_close(struct rereads *r);

/** @param name  a line of the source's setting `rereads` */
void rereads_ask(struct rereads *r, const char *name);
/** Have the next commit store an order: what was asked, and what is still owed. */
void rereads_owe(struct rereads *r);
/** Forget what is not committed. */
void rereads_withdraw(struct rereads *r);

void rereads_commit_into(const struct rereads *r, struct store_batch *batch, uint16_t source);
void rereads_committed(struct rereads *r);

/** Whether an order is committed, and nothing has been put into the log since. */
bool rereads_are_owed(const struct rereads *r);
/** Add a copy of each name that is asked or owed to a list. */
void rereads_list(const struct rereads *r, struct texts *into);
