/*
 * The store after a repair has two halves:
 *
 *     from the fork   what the script has computed: STATE, PARTS, the watermarks, and the operators
 *                     with state among the members of the graph
 *     from the job    what ties it to the world outside: OUTBOX and the rest of META, such as the
 *                     positions of sources, the notes of outputs, the batches and the versions
 *
 * pipeline/state/meta.h declares the half of each key of META.
 *
 * The fork's half may be large, so its store is kept, and the job's half is carried over in a file.
 *
 * @thread the stores' owner
 */
#pragma once

#include "base/spill.h"
#include "pipeline/state/store.h"

/** Write the job's half into a new file. @param half  out; spill_close is needed in any case
 *  @return 0, MILL_ENOSPC, MILL_EIO, MILL_ECORRUPT */
int store_merge_save(struct store *job, const char *folder, struct spill *half, struct error *e);
/**
 * Put the job's half into a fork's store, replacing the fork's version of that half. This takes
 * several writes.
 * @return 0, or what the store says
 */
int store_merge_load(struct store *fork, const struct spill *half, struct error *e);
