/*
 * Decimals and long integers as the values of a table's columns.
 *
 * A database that keeps all digits gets their text. SQLite has only doubles and 64-bit integers: it
 * gets one of these if that reads back as the same value, and else the text.
 */
#pragma once

#include "base/memory.h"
#include "pipeline/output/sql/columns.h"

/** Columns that did not get a number as it is, for warnings; or NULL. */
struct number_losses {
    const struct column *rounded; /**< it keeps fewer digits than a number had */
    const struct column *as_text; /**< it is not of texts, and got a decimal's text */
};

/** The cell that a column gets. New bytes are in the arena.
 * @param value         row_fields_is_exact
 * @param keeps_digits  the database can keep any number of digits in a column of numbers */
struct mill_cell exact_number_for(const struct column *column, const struct mill_cell *value,
                                  bool keeps_digits, struct arena *arena,
                                  struct number_losses *losses);
