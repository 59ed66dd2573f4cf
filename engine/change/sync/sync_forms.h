/*
 * Notices the edits of a script that no ledger does: those after an output's last state.
 *
 *     used/FORMS   store id u64, a hash of the program's version u64; then for each output with
 *                  current rows a struct sync_form, u64 each
 *
 * @thread the coordinator
 */
#pragma once

#include "job/start/job.h"

/** Compare the outputs with the last script's, note the syncs that are due, and keep their forms.
 *  The store has the job's script. @return 0, or a disk error */
int sync_forms_review(const struct job *job, struct error *e);

/** Whether an earlier script may have left final rows in the target that this one cannot have. */
bool sync_forms_had_finals(const struct job *job, uint32_t output);
