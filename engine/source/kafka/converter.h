/*
 * Converts the fetcher's messages from Confluent's formats to JSON (client/confluent_reader.h).
 * While the schema registry is down it waits, as the fetcher does while the brokers are down.
 *
 * Owner: the fetcher. @thread the fetcher's
 */
#pragma once

#include "client/confluent_reader.h"
#include "source/kafka/client_thread.h"

struct converter {
    struct client_thread *thread;
    struct confluent_reader *reader; /**< NULL: the source's formats need none */
    bool has_ended;
};

/** converter_close is needed even if this fails. */
int converter_open(struct converter *c, struct client_thread *thread, const struct settings *s,
                   struct error *e);
/** Also for one that is all zero. */
void converter_close(struct converter *c);

/** Only with a reader. @return false: the thread is to end, and must not use this message */
bool converter_run(struct converter *c, struct message *message);
