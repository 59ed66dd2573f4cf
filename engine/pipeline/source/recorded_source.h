/*
 * A source of a fork: it hands out the blocks that a batch of the job has read (source_past.h).
 * The finder of its kind gets their input (past_kind.h).
 */
#pragma once

#include "pipeline/source/past_kind.h"

/** As source_open. @param kind  of the source that the job has */
int recorded_source_open(const struct source_ops *kind, const struct source_options *o,
                         struct source **result, struct error *e);

/** Borrowed until the source is closed. @param kind  out: the functions of that finder */
struct source_finder *recorded_source_finder(struct source *s, const struct source_past_ops **kind);
