/*
 * An idempotent producer, with or without transactions.
 *
 *     open ─► fence ─► begin ─► send... ─► commit ─► begin ...
 *     open ─► send... ─► flush ─► send ...                          (without transactions)
 *
 * After any failure, close the producer and open a new one. A request whose reply was lost may
 * still be on its way, and the brokers would count it for the next transaction (librdkafka lacks
 * KIP-890). The new producer's fence makes the brokers refuse that request.
 *
 * Functions block, and return what kafka_wait_end does.  @thread one at a time
 */
#pragma once

#include <stdatomic.h>

#include "base/bytes.h"
#include "pipeline/client/kafka.h"

#define KAFKA_MESSAGE_BYTES 1000000 /**< librdkafka's message.max.bytes and batch.size */

/** `is_stopped` and `context` are borrowed until kafka_producer_close. */
struct kafka_producer_spec {
    const char *label;
    const struct settings *settings;
    const char *transactional_id;        /**< NULL: no transactions */
    const atomic_bool *is_stopped;       /**< once it is set, calls stop waiting and fail */
    const struct kafka_option *defaults; /**< NULL: defaults that suit rows */
    /** Is called for each message that the brokers have taken, from within the functions below; or
     *  NULL. */
    void (*on_delivered)(void *context, const rd_kafka_message_t *message);
    void *context;
    uint64_t set_bytes; /**< of a message set, in place of the option batch.size; or 0 */
    /** Fail if a quota holds a transaction up for long, so that the caller can make it smaller. */
    bool fails_at_quota;
    bool is_patient; /**< wait longer for answers, since a quota delays them */
};

/** Partition 0, for many small messages: they reach the library together, as those by key do. */
#define KAFKA_PARTITION_FIRST (-2)

struct kafka_message {
    rd_kafka_topic_t *topic;
    int32_t partition;           /**< RD_KAFKA_PARTITION_UA: by key, as the Java client does it */
    struct slice key;            /**< data NULL: no key */
    struct slice value;          /**< data NULL: a tombstone */
    rd_kafka_headers_t *headers; /**< or NULL */
    int64_t time_ms;             /**< 0: now */
    uint64_t number;             /**< the caller's, for struct kafka_refusal */
};

/** Messages that a broker has refused because of their size or content. A broker refuses a whole
 *  message set, even if only one message is at fault. */
struct kafka_refusal {
    rd_kafka_resp_err_t code; /**< 0: nothing was refused */
    const rd_kafka_topic_t *topic;
    int32_t partition;
    uint64_t count;
    uint64_t bytes; /**< of their keys and values */
    uint64_t first; /**< their lowest number */
    uint64_t last;  /**< their highest */
};

enum kafka_outcome {
    KAFKA_DONE,
    KAFKA_NOT_DONE, /**< not committed, and it never will be */
    KAFKA_UNKNOWN   /**< after the next fence, the transaction's offsets tell */
};

struct kafka_producer;

/** How large message sets get by the script's options. */
uint64_t kafka_set_bytes(const struct settings *s);

/** Does not wait for a broker, and disturbs no other producer. @return as kafka_client_open */
int kafka_producer_open(struct kafka_producer **producer, const struct kafka_producer_spec *spec,
                        struct error *e);
/** Tries briefly to abort a transaction that is open. @param p  may be NULL */
void kafka_producer_close(struct kafka_producer *p);

/** Look a topic up; only the first time asks the brokers. @param topic  out: the producer owns it
 *  @return also MILL_EREJECTED: the topic does not exist */
int kafka_producer_topic(struct kafka_producer *p, struct slice name, rd_kafka_topic_t **topic,
                         struct error *e);

/** Return the producer's client, for requests of other kinds. */
struct kafka_client *kafka_producer_client(const struct kafka_producer *p);
/** After a failure: the first refusal. */
struct kafka_refusal kafka_producer_refusal(const struct kafka_producer *p);
/** Whether a broker has slowed this producer down for a quota. */
bool kafka_producer_was_throttled(const struct kafka_producer *p);

/** Shut out all earlier producers with this transactional id, and end their transaction. */
int kafka_producer_fence(struct kafka_producer *p, struct error *e);
int kafka_producer_begin(struct kafka_producer *p, struct error *e);
/** Queue a copy of a message; waits while the queue is full. Takes the headers in any case. */
int kafka_producer_send(struct kafka_producer *p, const struct kafka_message *m, struct error *e);
/** Wait until the brokers have all messages. */
int kafka_producer_flush(struct kafka_producer *p, struct error *e);
/** Commit the messages together with offsets of a consumer group. Sets `e` unless it returns
 *  KAFKA_DONE. */
enum kafka_outcome kafka_producer_commit(struct kafka_producer *p,
                                         const rd_kafka_topic_partition_list_t *offsets,
                                         const rd_kafka_consumer_group_metadata_t *group,
                                         struct error *e);
/** kafka_producer_commit in two steps. After the first, the brokers have all messages and the
 * offsets. */
int kafka_producer_add_offsets(struct kafka_producer *p,
                               const rd_kafka_topic_partition_list_t *offsets,
                               const rd_kafka_consumer_group_metadata_t *group, struct error *e);
enum kafka_outcome kafka_producer_end(struct kafka_producer *p, struct error *e);
