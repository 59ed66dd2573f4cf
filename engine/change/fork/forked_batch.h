/*
 * Runs recorded batches in a fork, one at a time, and changes the script where the journal or the
 * parent's request asks for it.
 *
 * Where the job restarted, the fork opens its script again, and so loses the same data in memory.
 * It stores the batches that the job stored, and others only if a new script changes state in them.
 * Its epoch numbers then run ahead of the job's, because keys of the store contain them.
 *
 * @thread the fork's main thread
 */
#pragma once

#include "change/fork/forked_drive.h"

/**
 * Load the script of f->start.request into f->next. Call it before the first batch, so that the
 * user hears of a mistake in the script without waiting for the batches before the span.
 */
int forked_load_new_script(struct forked *f, struct error *e);

/** Run the journal's next record, which is a batch, an edit or a note, and send its frames. */
int forked_run_batch(struct forked *f, const struct past_batch *b, struct error *e);

/** Send a frame without bytes. @return as forked_send */
int forked_send_mark(struct forked *f, uint32_t kind, struct error *e);
