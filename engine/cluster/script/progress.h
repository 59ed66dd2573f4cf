/*
 * Tells the cluster how far an instance's shards have come with the current script: that they have
 * run its first epochs, that they have run it for a minute, and which states they have migrated.
 *
 * These votes count by shard, so no clocks are compared, and a restart forgets nothing. When all
 * shards have sent...
 *
 *     STARTED    `tidemill reload` ends
 *     SETTLED    WITHDRAW is ignored
 *     MIGRATED   the next script may have a third version of that state, or lack `migrate`
 *
 * @thread the coordinator
 */
#pragma once

#include "cluster/control_topic.h"
#include "cluster/vote.h"
#include "job/epoch/driver.h"

/** All zero when a job begins. */
struct progress {
    bool has_begun;
    int64_t since_us;
    uint64_t first_epoch; /**< driver.epochs_run at that time... */
    uint64_t last_epoch;  /**< ...and at the last report */
    struct vote_progress said;
};

/** Call it between epochs, when the store has the shards and `d` may run `current`. */
void progress_report(struct progress *p, const struct vote_script *current, const struct driver *d,
                     struct control_topic *topic);
/** Whether one of the epochs that STARTED waits for has ended since the last report. */
bool progress_is_starting(const struct progress *p, const struct driver *d);
