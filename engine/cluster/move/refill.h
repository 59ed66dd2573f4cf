/*
 * `tidemill cluster refill`: fills the partitions of changelogs that have lost messages, from the
 * data directory of an instance. It takes only copies that cluster/roster.h proves to be current.
 */
#pragma once

#include "cluster/move/mover.h"

/** @param accepts_stale  take the other copies too
 *  @return 0: all changelogs are whole; MILL_EREFUSED: the log says which shards are missing */
int refill_changelogs(struct mover *m, struct data_folder *data, bool accepts_stale,
                      struct error *e);
