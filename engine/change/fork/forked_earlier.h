/*
 * A rebuild whose past is too short reads the input before the past again, where that is still
 * there (pipeline/source/source_earlier.h). No record of those batches is kept. So all of that
 * input runs at one moment, from empty states and before any watermark:
 *
 *     earlier input ... ─► the watermarks of the checkpoint close windows ─► the span's first batch
 *
 * Only outputs with keys get rows from it, since the others have got them in their time.
 *
 * @thread the fork's main thread
 */
#pragma once

#include "change/fork/forked_drive.h"

/**
 * Prepare the plan's script for the span's first batch. It is open, and has run nothing.
 * @return 0; MILL_EREFUSED: input that a state must have is gone; as a batch
 */
int forked_earlier_run(struct forked *f, const struct recorded *first, struct error *e);

/** Before each batch of the span: empty the built states that were added or reset in it. */
int forked_earlier_forget(struct forked *f, const struct past_batch *b, struct error *e);
