/*
 * The format of a table of text: which line names its columns, where its rows begin, and what
 * separates their fields. Spreadsheets and databases write titles, notes and empty rows above it.
 *
 *     Orders of May 2024;;
 *     ;;
 *     day;shop;amount         <- header
 *     2024-05-13;Oslo;12,50   <- rows_at
 *
 * The format depends on the first lines only, and is the same for every longer text that begins
 * with them. So each worker finds the format by itself, wherever its block is, and a file that
 * grows keeps its format.
 *
 * The header is the line with the names that the script reads. Without such names, a first line of
 * one field, such as `tags` above `red|blue`, may be a title or the name of the only column:
 *
 *     - if there are numbers below the second line, it is a title;
 *     - if the second line looks like the rows below it, it is the name;
 *     - otherwise it is skipped with a warning, which suggests the option `columns`.
 *
 * Several lines of one field are titles if an empty line follows them, or a table with numbers
 * below its header, or one with commas. Otherwise they are the rows of a table of one column.
 *
 * Pure. @thread any
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "formats/csv/csv_form.h"

/**
 * Find the format of a table.
 * @param text  the beginning of a file, without a byte order mark
 * @param form  out: always set, as well as the text allows
 * @return false if more text could change the format: the text has no row yet, or its format is not
 *        clear
 */
bool csv_format_find(struct slice text, const struct csv_hints *hints, struct csv_format *form);

/** Returns another guessable separator that gives the row `count` fields, or 0. */
csv_separator csv_format_fitting(struct slice row, const struct csv_dialect *dialect,
                                 uint32_t count);

/**
 * Read the next row at the beginning of a table, to look at its values. Empty rows
 * and those that cannot be split are skipped, and so is the last line if it has no end.
 *
 *     size_t at = form.rows_at;
 *     while ((count = csv_format_row(&dialect, false, text, &at, fields, COUNT)) > 0) ...
 *
 * @param dialect  with the separator and the padding of the format
 * @param text     the text in which the format was found, or a longer text. To see the same rows
 *                 wherever a file is read, stop after a fixed number of them
 * @param at       in, out: where to go on
 * @param fields   out: up to fields_max of them, borrowed from the text. csv_unquote() when
 *                 has_marks is set
 * @return how many fields the row has; 0: there is no other row
 */
uint32_t csv_format_row(const struct csv_dialect *dialect, bool is_multiline, struct slice text,
                        size_t *at, struct csv_field *fields, uint32_t fields_max);
