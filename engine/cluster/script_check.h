/*
 * Checks a new script before a cluster votes on it. A job that runs alone finds such mistakes in
 * the script's first epoch, and rolls back. A cluster cannot roll back by then.
 *
 * Both functions take a job that has a share, and that was compared with the store.
 */
#pragma once

#include "start/job.h"

/** The brokers know sources, event times and states by name, so the names must not change.
 *  @return 0, MILL_EREFUSED, or an error of the store. @thread the coordinator */
int script_check_names(const struct job *job, struct error *e);

/** The topics of its outputs must exist, and the changelogs of its new states must not. Blocks.
 *  @return 0, MILL_EREFUSED, or as kafka_producer_topic. @thread any, while the store is open */
int script_check_topics(const struct job *job, struct error *e);
