/*
 * Tables with blanks between their fields: one, as in the flow logs of AWS, or as many as align the
 * columns. A column of texts has blanks too, so they separate only where the script says so, where
 * they give the names that it reads, or where a wide table has numbers below its header.
 *
 * Pure. @thread any
 */
#pragma once

#include "formats/csv/csv_form.h"
#include "formats/csv/csv_lines.h"

/**
 * Change a format to one with runs of blanks, if the lines call for it.
 * @param from  where the table begins, with its comments
 * @param form  in: as found with the separators of `l`
 * @return false if more text could change the result
 */
bool csv_blanks_try(const struct csv_lines *l, size_t from, const struct csv_hints *hints,
                    struct csv_format *form);
