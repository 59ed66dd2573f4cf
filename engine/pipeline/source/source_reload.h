/*
 * Sources in a reload: new settings are tested first, and an open source is kept if the new script
 * reads the same input. kinds.c has the functions, since they look up the kind.
 */
#pragma once

#include <stdbool.h>

#include "base/error.h"
#include "pipeline/flow/graph.h"
#include "pipeline/source/source.h"

/**
 * Before a reload, checks that the servers accept a source whose target or settings are new.
 * @param o needs only graph, label and job_name
 * @param running the source that is replaced, or NULL
 * @thread any. It may take seconds
 */
int source_probe(const struct source_options *o, const struct graph_source *running,
                 struct error *e);

/**
 * Asks whether a new source would read the data of a source that is gone (job/start/positions.h).
 * It asks no server.
 * @param o needs only graph and store. Its store_id is that of the source that is gone...
 * @param target ...which had this target
 */
enum position_likeness source_recognize(const struct source_options *o, const char *target);

/**
 * Lets another script go on with an open source, whose connections and open files stay. Reading
 * begins after the newest committed epoch. No worker holds a block.
 * @return false: the source must be opened again
 */
bool source_keep(struct source *s, const struct source_options *o);
