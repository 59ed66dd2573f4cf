/*
 * Turns the rows of to_kafka into messages, and gives them to a producer.
 *
 * Functions block, and return what the producer and the registry do.  @thread one at a time
 */
#pragma once

#include "client/confluent_writer.h"
#include "client/kafka_producer.h"

/** All zero at first. */
struct row_sender {
    struct kafka_producer *producer; /**< borrowed */
    rd_kafka_topic_t *topic;         /**< the producer's; NULL: each row names its own */
    struct confluent_writer *keys;   /**< NULL: they have no schema */
    struct confluent_writer *values;
};

/** Look up the schemas. The parameters are borrowed until row_sender_close, which is needed in any
 *  case. */
int row_sender_open(struct row_sender *s, const struct settings *settings,
                    const atomic_bool *is_stopped, struct error *e);
void row_sender_close(struct row_sender *s);
/** Send with this producer from now on. */
int row_sender_use(struct row_sender *s, const struct settings *settings,
                   struct kafka_producer *producer, struct error *e);
int row_sender_send(struct row_sender *s, struct slice bytes, struct error *e);
