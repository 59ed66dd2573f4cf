/*
 * format = "syslog": lines with the headers of formats/logs/syslog_header.h. A line that has
 * neither a priority nor a time is not a record. Unlike a received message, a line gets no default
 * for either.
 */
#pragma once

#include "pipeline/format/decoder.h"

/** @param form  borrowed
 *  @param expands_repeats  else a notice tells of "message repeated 3 times"
 *  @owns the caller, until ops->destroy */
struct decoder *syslog_decoder_create(const struct mill_time_form *form, bool expands_repeats);
