/*
 * How a loop gives a row to a stage that reads changing rows: mill_change_give of
 * base/changes_ffi.h. A producer's row joins the host's given rows, and an event goes to the stage.
 *
 * @thread the host's worker
 */
#pragma once

#include "pipeline/script/host.h"

/** Note for all ledgers after a segment that a function has failed for a group. */
void giving_fail(struct host *h, uint32_t segment, uint32_t origin);
