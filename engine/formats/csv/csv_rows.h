/*
 * Rows that spreadsheets add to a table, and that are probably not data. They stay records, because
 * a shop may be called Total; the decoder only warns of them.
 *
 *     shop,city,amount
 *     ,,(EUR)            units
 *     Tea,Oslo,12
 *     Total,,12          a total
 *
 * Pure. @thread any
 */
#pragma once

#include "formats/csv/csv.h"

/**
 * Whether a row's first text is a word like "Total", and the rest has an empty field or only
 * numbers.
 */
bool csv_row_is_total(struct slice row, const struct csv_dialect *dialect);

/** Whether a row has several fields, which contain only dashes and texts in brackets. */
bool csv_row_has_units(struct slice row, const struct csv_dialect *dialect);
