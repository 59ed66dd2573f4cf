/*
 * Matches the members of a fork's script with those of its store. Forks use this in place of
 * identity_match.
 *
 * A script that ran gets the numbers that it had then, so nothing is decided again. Nor is it for
 * the script of a rebuild (job_options.members), in its fork and in its takeover.
 *
 * Repeating the script's options, such as --was and --drop-state, would not be enough. Whether a
 * removed source is forgotten depends on the job's logs, and a repair empties operators without any
 * option.
 *
 * A new script keeps what a reload would keep. Where a reload would refuse, its operators that do
 * not fit their state start empty, and states without an operator are dropped. Its sources and
 * outputs have the numbers that the job gives them, also if the job got them after the checkpoint:
 * recorded input is found by these numbers. A source that the job has not read is refused.
 *
 * @thread the coordinator
 */
#pragma once

#include "job/start/job.h"

/** Give job.identities their numbers. @return 0, MILL_EREFUSED */
int recorded_match(struct job *job, struct error *e);

/**
 * Move into `known` the members of `older` whose numbers it lacks. This collects job_options.known,
 * from the newest script to the oldest. A member that is present in either set stays present.
 */
void recorded_match_collect(struct identity_set *known, struct identity_set *older);
