/*
 * Gives stored states their lineages (flow/lineage.h), if another version of the program has
 * written them, and finds the ledgers that are as that version left them. The script that ran last
 * is loaded for that.
 *
 * @thread the coordinator
 */
#pragma once

#include "job/start/job.h"

/**
 * Complete job.changes.before. A script that cannot be loaded any more gives a warning.
 * @return whether it has changed
 */
bool stored_lineages_recall(struct job *job);

/** After the match: add LEDGER_INHERITED to the ledgers of job.graph that no edit has changed. */
void stored_lineages_inherit(struct job *job);
/**
 * Give the notes of those ledgers their new hash, in a batch that commits the graph and has run no
 * stages. @return 0, MILL_ECORRUPT, MILL_EIO
 */
int stored_lineages_put_notes(const struct job *job, struct store_batch *batch, struct error *e);
