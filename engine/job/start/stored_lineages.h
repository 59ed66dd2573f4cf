/*
 * Gives stored states their lineages (flow/lineage.h), if another version of the program has
 * written them. The script that ran last is loaded for that.
 *
 * @thread the coordinator
 */
#pragma once

#include "job/start/job.h"

/**
 * Complete job.changes.before. A script that cannot be loaded any more gives a warning.
 * @return whether it has changed
 */
bool stored_lineages_recall(struct job *job);
