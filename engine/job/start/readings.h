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
/** Give a change this verdict, with a phrase, unless its own is as grave. */
void readings_raise(struct lineage_change *c, enum lineage_verdict verdict, const char *what);

enum edition_move { MOVE_NONE, MOVE_TO_V2, MOVE_BACK };

/** Compare the edition of a job's states with that of the stored ones, if there are any. */
enum edition_move readings_find_move(const struct job *job);
