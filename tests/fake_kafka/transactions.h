/*
 * The brokers' coordinator of transactions.
 *
 * A request names only its producer's epoch. So one that is late counts for whichever transaction
 * is open then. The markers follow the answer to a commit, and reach the partitions one by one.
 */
#pragma once

#include "groups.h"

/** The state of a transactional id. */
struct transaction {
    char *id;
    int32_t epoch;
    int64_t timeout_us;
    enum { TRANSACTION_NONE, TRANSACTION_OPEN, TRANSACTION_ENDING, TRANSACTION_ENDED } phase;
    bool is_aborted;
    struct vector spans, groups;
    struct timer timer; /**< its time-out, or its next markers */
};

struct transaction *fake_transaction(const char *id);
/** Begin a new epoch. */
code_t fake_transaction_init(struct transaction *t, int64_t timeout_us);
code_t fake_transaction_add_partition(struct transaction *t, int32_t epoch, struct partition *p);
code_t fake_transaction_add_group(struct transaction *t, int32_t epoch, struct group *g);
/** May this producer write to the partition now? */
code_t fake_transaction_find_span(const struct transaction *t, int32_t epoch,
                                  const struct partition *p, struct span **span);
code_t fake_transaction_add_offsets(struct transaction *t, int32_t epoch,
                                    const struct offset_commit *c);
code_t fake_transaction_end(struct transaction *t, int32_t epoch, bool is_aborted);
