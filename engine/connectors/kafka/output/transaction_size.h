/*
 * How many bytes a transaction takes. A transaction must end before its time-out, also when a quota
 * or a slow network holds it up. So the size falls after a failure, and grows again while
 * transactions are quick. Pure.
 *
 * In a cluster, each batch is one transaction. With a low quota, lower the source's
 * max_bytes_per_batch.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

struct transaction_size {
    uint64_t bytes;
    uint64_t bytes_max; /**< the option max_bytes */
    int64_t wanted_ms;  /**< that a transaction should take at most */
};

struct transaction_size transaction_size_begin(uint64_t bytes_max, int64_t timeout_ms);
void transaction_size_note_commit(struct transaction_size *s, uint64_t bytes, int64_t ms);
/** @param bytes  that it had when it failed */
void transaction_size_note_failure(struct transaction_size *s, uint64_t bytes, bool was_throttled);
