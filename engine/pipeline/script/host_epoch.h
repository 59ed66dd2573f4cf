/*
 * What a host does for an epoch besides running records: it resets itself at the beginning, writes
 * full tables to disk, and at the end makes its data of each stage ready for merging.
 *
 * @thread the host's worker
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/error.h"
#include "pipeline/script/host.h"

/** Begin an epoch, or begin it again: nothing is left of the previous run. */
void host_begin(struct host *h, const struct host_epoch *epoch);

/** Write to disk the tables that are over their budget; with `all`, every table that is not sealed.
 * Call it between chunks. @return 0, MILL_ENOSPC, MILL_EIO, or what ends the job */
int host_relieve_tables(struct host *h, bool all, struct error *e);

/** Make the worker's data of a stage ready for merging. @return as host_relieve_tables */
int host_seal_stage(struct host *h, uint32_t stage, struct error *e);
