/*
 * Tells the user what was assumed about the values of a column, or left out of them, and which
 * option changes that. Each note comes once for an output.  @thread any
 */
#pragma once

#include "pipeline/output/sql/columns.h"
#include "pipeline/output/unfilled_columns.h"

/** @param label  of the output */
void column_notes_report(const struct columns *c, const char *label);

/** Warn if a key column has had numbers and strings of digits, in any transaction so far. The job
 *  keeps such keys apart, and the table does not. */
void column_notes_keys(const struct columns *c, struct unfilled_columns *u, const char *label);

/** End a transaction, whose rows were added to u->row_count. */
void column_notes_unfilled(const struct columns *c, struct unfilled_columns *u, const char *label);
