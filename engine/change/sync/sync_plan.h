/*
 * Decides whether a sync is due, and which rows it may delete.
 *
 * @thread the coordinator, between two epochs
 */
#pragma once

#include "job/epoch/driver.h"
#include "pipeline/output/sync/sync_request.h"

/** What `tidemill sync` asks for. */
struct sync_wish {
    bool is_check;
    bool deletes; /**< --delete */
};

/** Whether the job has read enough for a sync of these reasons (enum sync_reason).
 *  @param is_last  the input has ended */
bool sync_plan_is_ripe(const struct driver *d, unsigned reasons, bool is_last);

/** @param wish  NULL: the sync runs by itself */
struct sync_request sync_plan_request(const struct driver *d, uint32_t output, unsigned reasons,
                                      const struct sync_wish *wish);
