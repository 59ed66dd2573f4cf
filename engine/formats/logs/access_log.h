/*
 * Access logs of web servers: the common format, and the combined one, which has two fields more.
 *
 *     1.2.3.4 - ann [10/Oct/2000:13:55:36 -0700] "GET /a HTTP/1.0" 200 2326 "http://b/" "Agent/1"
 *     ip  ident user time                         request         status bytes referer   agent
 *
 * The name of a virtual host may stand before or after the address, with its port: `host`, `port`.
 * Logs of AWS load balancers have other places for the same fields, and more: balancer_log.h.
 *
 * `request` has three fields, `method`, `path` and `protocol`. They have no value if it is not a
 * request (what a scanner sent). A "-" is no value either. Within quotes, a quote is \" (Apache) or
 * \x22 (nginx); escapes stay as the server wrote them. A server may add fields after these, such as
 * nginx's request time.
 *
 * Pure. @thread any
 */
#pragma once

#include "base/bytes.h"
#include "formats/logs/balancer_log.h"
#include "pipeline/format/field.h"

#define ACCESS_LOG_FIELDS 14

/** Names and types, ACCESS_LOG_FIELDS of them. */
const struct field *access_log_fields(void);

/**
 * Split a line.
 * @param values   out, ACCESS_LOG_FIELDS: in the line; data NULL: no value
 * @param stopped  out: the byte up to which the line fits. Added fields follow there
 * @param balancer out: its time has data only if a load balancer wrote the line
 * @return NULL, or what was expected there
 */
const char *access_log_split(struct slice line, struct slice *values, size_t *stopped,
                             struct balancer_line *balancer);

/**
 * Split the fields that a server has added. Each is a word, a text in quotes, or a list such as
 * "0.1, 0.2". A value written as name=value goes to the field of that name, and other values to the
 * remaining fields in order. A field with the name "rest" takes all that is left.
 * @param count   at most 64
 * @param values  out, one for each field
 */
void access_log_split_extra(struct slice extra, const struct field *fields, uint32_t count,
                            struct slice *values);
