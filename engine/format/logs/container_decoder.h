/*
 * The decoder of the logs of containers. Its row is the lines of one record as they stand in the
 * log (format/logs/joiner.h). Time, stream and attrs are those of the first line; the message is
 * the text of all.
 */
#pragma once

#include "format/decoder.h"
#include "format/logs/container_line.h"

/** @owns the caller, until ops->destroy */
struct decoder *container_decoder_create(enum container_format format);
