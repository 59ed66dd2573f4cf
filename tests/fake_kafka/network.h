/*
 * Requests between a client and the brokers, and what goes wrong with them.
 *
 * A connection carries one request at a time, as a broker serves it. Each try is a copy of the
 * request, so one that the client has given up can still arrive, and be served a second time.
 */
#pragma once

#include "world.h"

#define FOREVER INT32_MAX /**< retries */

struct request {
    enum fake_request_kind kind;
    /** At the broker, with the copy. It sets `code` and `result`, or `is_held`. */
    void (*serve)(struct request *r);
    /** At the client, once, unless the request is cancelled. May be NULL. */
    void (*finish)(struct request *r);
    void *question;
    int retries;
    int64_t retry_us;   /**< no try begins after so long; 0: no limit */
    int64_t timeout_us; /**< of a try; 0: socket.timeout.ms */
    rd_kafka_queue_t *queue;

    code_t code;
    void *result;
    bool is_held; /**< fake_answer follows later */

    rd_kafka_t *client;
    struct connection *connection;
    struct timer timer; /**< the end of its retries; of a copy: its arrival */
    bool is_over;
};

struct connection {
    rd_kafka_t *client;
    struct vector waiting;
    struct request *current;
    struct request *awaited; /**< its copy; NULL: lost */
    struct timer timer;      /**< sends the next request, or gives up the current try */
    bool is_open;
};

void fake_connection_init(struct connection *c, rd_kafka_t *client);
/** The brokers have become reachable, or unreachable. */
void fake_connection_review(struct connection *c);
bool fake_is_reachable(const rd_kafka_t *client);

/** @return the request's own memory. Its end wakes the channel `client`. */
struct request *fake_send(rd_kafka_t *client, const struct request *request);
/** Send and wait. @return the code; `result` is set */
code_t fake_call(rd_kafka_t *client, struct request *request, int timeout_ms);
/** What is on the wire still arrives. @param r  may be NULL */
void fake_cancel(struct request *r);
void fake_answer(struct request *copy);
