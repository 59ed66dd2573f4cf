/*
 * Answers the calls of a connector that need no job: the network, the clock and secrets. An answer
 * is a tuple: an empty text and the results, or else a message.
 *
 * @thread one at a time
 */
#pragma once

#include "connectors/lua/net_calls.h"

/** Appends the results. @return 0, or why the call has failed */
int net_call(struct net *n, const char *name, struct slice given, struct buffer *into,
             struct error *e);
/** Replaces an answer with a message, without secrets. */
void net_answer_failure(struct buffer *answer, const struct error *e);
/** Closes all connections. */
void net_reset(struct net *n);

/* --- through the FFI, for a connector that is tested without a job --- */

#pragma GCC visibility push(default)
struct mill_net *mill_net_create(void);
void mill_net_destroy(struct mill_net *n);
/** @param size  in: of the question; out: of the answer  @return borrowed until the next call */
const char *mill_net_ask(struct mill_net *n, const char *question, size_t *size);
#pragma GCC visibility pop
