/*
 * Why the running epoch runs again, and when it may. It is abandoned: tasks that no worker has
 * begun are taken back, and the others are waited for. Then it runs over the same input, with the
 * same times and seed.
 *
 *     a function ran past its deadline   without that element, in a fresh Lua state
 *     a file was cut while it was read   without that file
 *     the disk was full                  when it may have room
 *
 * Owner: the coordinator.
 */
#pragma once

#include "base/error.h"
#include "epoch/epoch.h"
#include "epoch/pool.h"

struct rerun {
    bool is_wanted;       /**< the epoch is abandoned */
    bool waits_for_space; /**< until the surroundings wake the driver */
    bool is_replay;       /**< it runs again: only what was handed out before */
    bool said_full;       /**< that was logged; until the next commit */
    uint32_t strikes;     /**< elements that ran past their deadline */
};

/** Abandon the epoch, if it is not. */
void rerun_abandon(struct rerun *r, struct epoch *epoch, struct pool *pool);
/** The run found the disk full: the next one waits for room. */
void rerun_wait_for_space(struct rerun *r, const struct error *e);
/** Count an element that ran past its deadline. @param why  what the task said
 *  @param on_probation  there may be none
 *  @return 0, or MILL_EFAILED: the job ends */
int rerun_strike(struct rerun *r, uint32_t strikes_max, bool on_probation, const struct error *why,
                 struct error *e);
