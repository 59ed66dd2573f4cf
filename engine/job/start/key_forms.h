/*
 * If the key of a target's row gets another form in a move between editions, the row is deleted
 * under the old form and written under the new one. The target may hold both equal, so the deletion
 * must come first (operators/changes/shown.c). A cluster cannot promise that, since the two forms
 * belong to different shards.
 *
 * Both functions take a job that was compared with the store. @thread the coordinator
 */
#pragma once

#include "job/start/job.h"

/**
 * Refuse a cluster's script if this instance has such a key. Each instance checks before it votes.
 * @return 0, MILL_EREFUSED
 */
int key_forms_check(const struct job *job, struct error *e);

/** Add a line for each target at risk on a way back that cannot be refused. */
void key_forms_describe(const struct job *job, struct buffer *into);
