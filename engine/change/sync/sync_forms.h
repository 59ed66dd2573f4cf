/*
 * Notices the changes of a job after which an output needs a sync, or has forgotten rows. No ledger
 * sees an edit after the last state, so each output's form is kept:
 *
 *     used/FORMS   store id u64, a hash of the program's version u64; then a struct sync_form, u64
 *                  each, for the outputs to servers, and for the last that are gone
 *
 * The functions return 0, or a disk error.
 *
 * @thread the coordinator
 */
#pragma once

#include "job/start/job.h"

/** Before a script's first batch: note the states and watermarks that are reset. */
int sync_forms_note_changes(const struct job *job, struct error *e);

/** Compare the outputs with the last script's, note the syncs that are due, and keep their forms.
 *  The store has the job's script. */
int sync_forms_review(const struct job *job, struct error *e);
