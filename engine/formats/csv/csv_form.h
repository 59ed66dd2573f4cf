/*
 * What goes into the search for the format of a table (csv_format.h), and what comes out.
 */
#pragma once

#include "base/bytes.h"
#include "formats/csv/csv.h"
#include "pipeline/format/column_names.h"

/** What the script says of a table. */
struct csv_hints {
    /**
     * 0: the lines decide between , ; | and tab; if no such separator fits, between the full-width
     * , ; and |, and blanks.
     */
    csv_separator separator;
    char escape;         /**< as in struct csv_dialect */
    const char *comment; /**< lines that begin with it are skipped; or NULL */
    bool is_multiline;
    bool has_header; /**< with column_count: the first line is not a row */
    /** The number of columns that the script names; 0: a line names them. */
    uint32_t column_count;
    struct column_names names; /**< of fields that the script reads, or of its columns: the line
                                 that has them is the header */
};

struct csv_format {
    csv_separator separator;
    csv_separator
        rival;      /**< another separator that fits as well: the format is not clear. Else 0 */
    bool is_padded; /**< blanks around fields do not count: "id, name" */
    bool has_runs;  /**< as in struct csv_dialect */
    bool may_have_blanks; /**< it has one column, but blanks might separate several */
    bool guesses_blanks;  /**< only the form of its lines says that blanks separate */
    bool is_w3c;          /**< the header is the text after "#Fields:" (pipeline/format/w3c.h) */
    struct slice head;    /**< the header line; borrowed, without line end. data NULL: no header */
    struct slice title;   /**< a line that is skipped, but may name the only column; else empty */
    struct slice below;   /**< the first row, if it may be the header below a comment; else empty */
    struct slice above; /**< a line that is skipped as a comment, but may be the header; or empty */
    size_t rows_at;     /**< where the first row begins in the text */
    bool has_rows;      /**< the text has a row */
};
