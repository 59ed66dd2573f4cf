/*
 * Comparing a job with what the store knows: whose data directory it is, which source, state and
 * output of the script is which of the store's (pipeline/flow/identity_match.h), and whether the
 * script's text has changed.
 *
 * A script that cannot continue from the store is refused, unless a person overrides that on the
 * command line (base/overrides.h):
 *
 *     --adopt SCRIPT       the data directory goes over to this script
 *     --drop-state NAME    drops the state of an operator that was removed from the script, or
 *                          whose state has another meaning (meanings.h)
 *     --reset-state NAME   empties the state of an operator of the script (state_changes.h)
 *     --keep-state NAME    accepts that a state has values of another meaning
 *     --was NAME=OLD       a source, operator or output continues the member that had the name OLD
 *
 * Nothing is opened, written or removed, so a script can be compared while another one runs. The
 * result is in job.identities and job.changes, and takes effect with the first epoch's batch. A
 * script on probation that fails has dropped nothing.
 *
 * @thread the coordinator
 */
#pragma once

#include "job/start/job.h"

/**
 * Compare a job that is not open (job_init), and mark the overrides that it needs as taken. It may
 * be compared again, as long as it has no workers.
 * @return 0; MILL_EREFUSED; MILL_EINVAL: an override names something that does not exist;
 * MILL_ESCRIPT, MILL_ECORRUPT, MILL_EIO
 */
int compare_with_store(struct job *job, struct error *e);

/**
 * As compare_with_store, when a job that was compared earlier takes over. Its workers use the
 * earlier result.
 * @return also MILL_EREFUSED: the store's members have changed since
 */
int compare_again(struct job *job, struct error *e);
