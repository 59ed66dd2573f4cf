/*
 * Warns once of the columns that a script names for an output, and that no row has: a misspelt name
 * gives an empty column. A null counts as a value, since it shows that the name is right.
 *
 * A field may be rare, so the warning waits (pipeline/data/doubts.h).
 *
 * @thread owner only
 */
#pragma once

#include "base/bytes.h"
#include "base/limits.h"
#include "pipeline/data/doubts.h"

struct table_schema;

/** What the rows of one output have shown. All zero at first. */
struct unfilled_columns {
    bool is_over;       /**< all columns were filled, or the warning was given */
    bool keeps_missing; /**< a null would clear a stored value, so it is not advised */
    bool has_all_units; /**< each column of the option units is known to exist */
    uint64_t row_count;
    bool is_filled[LIMIT_TABLE_COLUMNS_MAX];  /**< by the column's place in the script */
    uint8_t key_notes[LIMIT_KEY_COLUMNS_MAX]; /**< of a table: sql/column_notes.c */
};

/**
 * End a batch, after `is_filled` was set for its rows.
 * @param label  of the output
 * @param names  of the columns, by their places; an empty one is not watched
 */
void unfilled_columns_end_batch(struct unfilled_columns *u, const char *label,
                                const struct slice *names, uint32_t count);

/** Whether the rows of earlier batches, and those that a schema has taken, fill all columns. */
bool unfilled_columns_are_none(const struct unfilled_columns *u, const struct table_schema *s);

/** End a batch of files. @param s  has taken the rows of this batch only */
void unfilled_columns_of_schema(struct unfilled_columns *u, const char *label,
                                const struct table_schema *s);
