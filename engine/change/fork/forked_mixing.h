/*
 * A rebuild applies an edit to earlier batches too. So a span that begins at that edit does not
 * cover all of its effect, and a new script would continue from values that another has computed.
 *
 * @thread the fork's main thread
 */
#pragma once

#include "change/fork/forked_drive.h"

/**
 * Checks that the new script, which has just been opened, does not change the meaning of a state
 * that was rebuilt from before the span. A fork that only compares gets a note instead of an error.
 * So does a span that leaves out records after the edit: it is no attempt to undo that edit.
 * @return 0; MILL_EREFUSED; as journal_next
 */
int forked_mixing_check(struct forked *f, struct error *e);
