/*
 * A rebuild applies an edit to earlier batches too. So a span that begins at that edit does not
 * cover all of its effect, and a new script would continue from values that another has computed.
 * Likewise, the recorded rows of a followed table have the forms of the edition that read them.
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

/**
 * Checks that a rebuild or a repair gives no state such rows, if their forms matter to it. Call it
 * whenever the new script has been opened.
 * @param recorded  the states of the script that ran the next batches
 * @return 0; MILL_EREFUSED
 */
int forked_mixing_check_forms(struct forked *f, const struct identity_set *recorded,
                              struct error *e);
