/*
 * The fields that only the logs of AWS's load balancers have, by AWS's names. access_log.h has
 * those that they share with other access logs.
 *
 *     application   https 2024-05-13T10:00:00.1Z app/a/1 client:port target:port 0.001 0.048 ...
 *     classic       the same without the type; its backend is called target here
 *     network       tls 2.0 2024-05-13T10:00:00 net/a/1 listener client:port destination:port ...
 *
 * Pure. @thread any
 */
#pragma once

#include "base/bytes.h"
#include "pipeline/format/field.h"

#define BALANCER_LOG_FIELDS 46

/** Names and types, BALANCER_LOG_FIELDS of them. */
const struct field *balancer_log_fields(void);

/** What access_log.h needs of a line. */
struct balancer_line {
    struct slice values[BALANCER_LOG_FIELDS]; /**< in the line; data NULL: no value */
    struct slice time, ip, request, agent, status, bytes;
    size_t rest; /**< the offset after the agent; of a network load balancer, the line's size */
};

/** @param b  out  @return false: no load balancer wrote the line */
bool balancer_log_split(struct slice line, struct balancer_line *b);
