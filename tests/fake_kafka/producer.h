/* What the two halves of a producer share: producer.c has messages, transactional.c transactions.
 */
#pragma once

#include "client.h"
#include "transactions.h"

/** A message, until its report is served. */
struct outgoing {
    struct record record;
    rd_kafka_topic_t *topic;
    void *opaque;
    int64_t expires_us;
    int32_t partition;
    code_t code;
};

enum producer_state {
    PRODUCER_NEW,
    PRODUCER_STARTING,
    PRODUCER_READY,
    PRODUCER_OPEN,
    PRODUCER_COMMITTING,
    PRODUCER_ABORTING,
};

struct producer {
    struct vector queued, flying, reports; /**< of messages */
    struct request *request;               /**< for those that fly; or NULL */
    uint64_t last_batch;                   /**< that the brokers have written */
    struct timer linger, expiry;
    int64_t linger_us, message_timeout_us;
    size_t bytes, bytes_max, message_bytes_max;
    bool reports_success;

    struct transaction *transaction; /**< NULL: it has none */
    int32_t epoch;
    enum producer_state state;
    struct request *call; /**< of a call that can be resumed; or NULL */
    struct vector added;  /**< the partitions of this transaction */
    bool is_known;        /**< the coordinator was told of this transaction */
    code_t failure;       /**< the transaction must be aborted */
    code_t fatal;
};

/** Take the brokers' refusal of a request. @return the code that the caller gets */
code_t fake_producer_fail(struct producer *p, code_t code);
