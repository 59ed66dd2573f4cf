/*
 * The decoders of lines of a fixed form: a pattern of the script's
 * (pipeline/format/lines/pattern.h), and access logs (formats/logs/access_log.h). For a line of
 * another form, the error names the first byte that does not fit.
 */
#pragma once

#include "pipeline/format/format.h"
#include "pipeline/format/lines/pattern.h"

/** @param pattern  the decoder owns it from now on. @owns the caller, until ops->destroy */
struct decoder *pattern_decoder_create(struct pattern *pattern);

/** @owns the caller, until ops->destroy */
struct decoder *access_log_decoder_create(void);

/** Apply the option `extra`: names for the fields that a server adds. Call it once, before reading.
 *  @param d      of access_log_decoder_create
 *  @param extra  borrowed; its columns, types and form count. In place of columns, `reads` may
 *                have "rest": that can be read, but whole records lack it. The fields of
 *                load balancers follow with has_balancer_fields  @return d */
struct decoder *access_log_decoder_extend(struct decoder *d, const struct csv_options *extra);
