/*
 * The same code may give other keys if its input is read in another way. Only the data shows
 * whether it does. A lineage has an item with the role `reading` for each such dependence, whose
 * `kind` is "on" or "off"; lua/tidemill/compile/readings.lua has their names.
 *
 * @thread the coordinator
 */
#pragma once

#include "job/start/job.h"

/**
 * Raise a state's verdict if a reading has changed that it depends on.
 * @param follows_change  a state before it is rebuilt or mixed
 */
void readings_compare(struct store *store, const struct identity *old, const char *lineage,
                      bool follows_change, struct lineage_change *change);
