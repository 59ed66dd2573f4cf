/*
 * Writes and reads a cluster's control topic, which has one partition. A thread of its own creates
 * the topic, and does all that waits for the brokers. While they are down, it tries again.
 *
 * @thread the coordinator
 */
#pragma once

#include "flow/share.h"
#include "source/source.h"

struct courier;

/** It begins to catch up. courier_close is needed in any case.
 *  @param bell  rings at news, and once a second. @return as kafka_client_open */
int courier_open(struct courier **result, const struct share *share, struct source_bell bell,
                 struct error *e);
/** Drops what is not sent yet. */
void courier_close(struct courier *c);

/** Send a copy. Messages keep their order, but one may arrive twice. */
void courier_send(struct courier *c, struct slice message);
/** The next message of any instance, from the topic's first one on.
 *  @param message  out: borrowed until the next call
 *  @return 1; 0: there is none now; or a failure that waiting does not cure */
int courier_take(struct courier *c, struct slice *message, struct error *e);

/** Find out where the topic ends now. */
void courier_catch_up(struct courier *c);
/** Whether all messages were taken that the topic had at the last courier_catch_up. */
bool courier_has_caught_up(struct courier *c);
