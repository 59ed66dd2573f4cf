/*
 * The connections of one connector, and the calls that use them. Each call takes the tuple of its
 * arguments, and appends that of its results. lua/tidemill/connectors/lua/host.lua has their order.
 *
 * @thread one at a time
 */
#pragma once

#include <stdatomic.h>

#include "base/error.h"
#include "base/limits.h"
#include "connectors/lua/tuple.h"

/** All zero: nothing is open. */
struct net {
    const atomic_bool *is_stopped; /**< ends every wait; may be NULL */
    struct net_web *web;
    struct net_socket *sockets[LIMIT_NET_CONNECTIONS];
    struct net_database *databases[LIMIT_NET_CONNECTIONS];
};

typedef int net_call_fn(struct net *n, struct slice given, struct buffer *into, struct error *e);

int net_http(struct net *n, struct slice given, struct buffer *into, struct error *e);
/** The token of OAuth that the next net_http with these options will send. */
int net_token(struct net *n, struct slice given, struct buffer *into, struct error *e);
void net_close_web(struct net *n);

int net_connect(struct net *n, struct slice given, struct buffer *into, struct error *e);
int net_start_tls(struct net *n, struct slice given, struct buffer *into, struct error *e);
int net_write(struct net *n, struct slice given, struct buffer *into, struct error *e);
int net_receive(struct net *n, struct slice given, struct buffer *into, struct error *e);
int net_close(struct net *n, struct slice given, struct buffer *into, struct error *e);
void net_close_sockets(struct net *n);

int net_query(struct net *n, struct slice given, struct buffer *into, struct error *e);
/** A broken connection fails each query until this call, because a new one would be outside the
 *  transaction. */
void net_close_databases(struct net *n, bool only_broken);
