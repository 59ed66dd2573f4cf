/*
 * Turns the rows of to_kafka into messages, and gives them to a producer. It holds back those that
 * do not fit the schema or the rules of their topic.
 *
 * Functions block, and return what the producer and the registry do.  @thread one at a time
 */
#pragma once

#include "connectors/kafka/output/topic_rules.h"
#include "pipeline/client/codec.h"
#include "pipeline/client/kafka_producer.h"

#define ROW_REFUSED 1 /**< no error: the row is not sent, and `e` says why */

struct known_rules;

/** All zero at first. */
struct row_sender {
    struct kafka_producer *producer; /**< borrowed */
    const struct settings
        *shared;               /**< the caller sets it: those of a cluster's producer; or NULL */
    uint64_t number;           /**< the caller sets it: of the next message */
    uint64_t set_bytes;        /**< the caller sets it: of the producer; 0: as in the settings */
    uint64_t wanted_set_bytes; /**< a smaller size that a topic needs; or 0. Until the producer has
                                  it, the sender flushes often */
    bool has_success; /**< a message was confirmed, and no topic has changed or refused since */

    const atomic_bool *is_stopped;
    struct codec_writer *keys; /* NULL: they have no schema */
    struct codec_writer *values;
    struct slice topic; /* data NULL: each row names its own */
    uint64_t bytes_max; /* the option message.max.bytes */
    bool is_compressed;
    int32_t partition; /* as kafka_message.partition */
    struct known_rules *topics;
    uint32_t topic_count;
    uint32_t topic_capacity;
    uint32_t current;           /* the topic of the last row */
    struct message_facts facts; /* of that row */
};

/** Look up the schemas. The parameters are borrowed until row_sender_close, which is needed in any
 *  case. */
int row_sender_open(struct row_sender *s, const struct settings *settings,
                    const atomic_bool *is_stopped, struct error *e);
/** Undo row_sender_open and row_sender_use, but remember the topics' rules. */
void row_sender_leave(struct row_sender *s);
void row_sender_close(struct row_sender *s);
/** Send with this producer from now on. */
int row_sender_use(struct row_sender *s, const struct settings *settings,
                   struct kafka_producer *producer, struct error *e);

/** @return also ROW_REFUSED */
int row_sender_send(struct row_sender *s, struct slice bytes, struct error *e);
/** The same, but it sends nothing. */
int row_sender_check(struct row_sender *s, struct slice bytes, struct error *e);

/** The brokers have all messages so far, and there was at least one. */
void row_sender_note_success(struct row_sender *s);
/** A broker has refused messages: ask for the rules again, and make sets smaller if that may help.
 *  @return whether the next try differs in one of these ways */
bool row_sender_adapt(struct row_sender *s, const struct kafka_refusal *refusal);
/** A broker has refused the last row alone, for the second time. */
void row_sender_learn(struct row_sender *s, rd_kafka_resp_err_t code);

/** Append a row as JSON, for a person to read. */
void row_sender_show(struct slice bytes, struct buffer *json);
