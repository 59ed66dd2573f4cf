/*
 * The store after a rebuild is the job's, with the states that a fork has built. They have numbers
 * that the job has not used, so nothing is overwritten but watermarks.
 *
 * @thread the store's owner
 */
#pragma once

#include "change/reload/rebuild_plan.h"

/**
 * Copy the built states into a copy of the job's store, in several writes. Note in the plan's
 * members from which batch on each has its input.
 * @param fork         the path of the fork's store
 * @param last_number  out: of the fork's newest batch
 * @return 0, or what a store says
 */
int store_graft(struct store *store, const char *fork, struct rebuild_plan *plan,
                uint64_t *last_number, struct error *e);
