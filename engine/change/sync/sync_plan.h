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

/** Whether a sync for these reasons (enum sync_reason) runs without a command. */
bool sync_plan_is_automatic(const struct graph_output *g, unsigned reasons);

/** Whether the job has read enough for it. */
bool sync_plan_is_ripe(const struct driver *d, uint32_t output, unsigned reasons);

/** @param wish  NULL: the sync runs by itself */
struct sync_request sync_plan_request(const struct driver *d, uint32_t output, unsigned reasons,
                                      const struct sync_wish *wish);
