/*
 * The first lines of a table of text, and how many fields each has with each separator that is
 * possible. The form of a table (csv_format.h) is found from these figures.
 *
 * Pure. @thread any
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "formats/csv/csv.h"
#include "pipeline/format/column_names.h"

#define CSV_LINES_MAX      12 /* lines that are examined, not counting empty lines */
#define CSV_SEPARATORS_MAX 4

struct csv_line {
    struct slice text;                   /**< without its line end; borrowed */
    size_t end;                          /**< offset after its line end */
    bool is_whole;                       /**< it has a line end */
    bool has_gap;                        /**< an empty line is before it */
    uint32_t fields[CSV_SEPARATORS_MAX]; /**< by separator */
    uint32_t filled[CSV_SEPARATORS_MAX]; /**< by separator: the fields that are not empty */
};

struct csv_lines {
    struct slice text;
    char escape;         /**< as in struct csv_dialect */
    bool is_multiline;   /**< quoted fields may hold line ends */
    const char *comment; /**< lines that begin with it count as empty; or NULL */
    csv_separator separators[CSV_SEPARATORS_MAX];
    uint32_t separator_count;
    struct csv_line items[CSV_LINES_MAX]; /**< without empty lines and comments */
    uint32_t count;
    bool is_full; /**< no further line is examined */
};

/** Read the line at an offset. */
struct csv_line csv_line_read(const struct csv_lines *l, size_t from);
/** Read the first line from an offset on that is not empty, or else the rest of the text. */
struct csv_line csv_lines_next(const struct csv_lines *l, size_t from);
/** Set the items: the lines from an offset on. @param is_final  no text follows. Else a last line
 * is left out if more text could change it, or show that it is a comment */
void csv_lines_read(struct csv_lines *l, size_t from, bool is_final);

/** Whether a line has only blanks, or only blanks and one kind of separator. */
bool csv_line_is_empty(const struct csv_lines *l, const struct csv_line *line);
/** Whether two lines have the same number of fields, and several, with a separator. */
bool csv_lines_fit_with(const struct csv_line *a, const struct csv_line *b, uint32_t separator);
/** As csv_lines_fit_with, with any of the separators. */
bool csv_lines_fit(const struct csv_lines *l, const struct csv_line *a, const struct csv_line *b);

/** Counts the fields that begin like numbers, which column names do not. */
uint32_t csv_line_count_numbers(struct slice line, const struct csv_dialect *dialect);
/** Counts the fields that are among the names. */
uint32_t csv_line_count_names(struct slice line, const struct csv_dialect *dialect,
                              const struct column_names *names);
/** How the lines are split with one of their separators. */
struct csv_dialect csv_lines_dialect(const struct csv_lines *l, uint32_t separator);
/** As csv_line_count_names, with the separator that finds the most. */
uint32_t csv_lines_count_names(const struct csv_lines *l, struct slice line,
                               const struct column_names *names);
