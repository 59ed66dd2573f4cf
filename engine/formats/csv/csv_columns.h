/*
 * The columns of a table of text: their names, from a line of the file or from the script, and
 * their types.
 *
 * A file may spell a name in another way than the script ("Order ID " for "order id"). The column
 * then has the script's spelling, so that functions find it in records that were kept, too.
 * Columns of one name get numbers: title, title_2, title_3.
 *
 * Owner: one decoder. @thread owner only
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/buffer.h"
#include "base/bytes.h"
#include "base/limits.h"
#include "base/memory.h"
#include "pipeline/format/format.h"

#define CSV_READS_MAX (2 * LIMIT_FIELDS_MAX)

#define CSV_NO_HEADER "the file's first line has no column names"

struct csv_columns {
    struct field *fields; /**< LIMIT_COLUMNS_MAX; names point into `head` */
    uint32_t count;
    const char *wrong;                 /**< why the line is not a header, or NULL */
    const char *type_unknown;          /**< the name of a type that no column has, or NULL */
    struct slice reads[CSV_READS_MAX]; /**< names of fields that the script reads */
    uint32_t read_count;
    struct column_names known; /**< the names that were known at first, or the script's columns */
    struct column_names spellings;
    struct field *types;
    uint32_t type_count;
    struct field_format form; /**< of their values */
    struct arena kept;        /**< texts of the options, and of `reads` */
    struct arena made;        /**< names that no line has */
    int32_t renamed;          /**< the first column that had the name of an earlier one, or -1 */
    int32_t renamed_after;    /**< that earlier column */
    struct buffer head;       /**< the header line */
};

/** @param options  copied */
void csv_columns_init(struct csv_columns *c, const struct csv_options *options);
void csv_columns_deinit(struct csv_columns *c);

/** Copy a text of the options. The copy ends with a byte 0. */
struct slice csv_columns_keep(struct csv_columns *c, struct slice text);

/** Set the columns from the names in a line. @param values  scratch: LIMIT_COLUMNS_MAX fields */
void csv_columns_set(struct csv_columns *c, struct slice line, const struct csv_dialect *dialect,
                     struct csv_field *values);

/** How a line compares with the columns that the script names. */
enum csv_head_order {
    CSV_NO_NAMES,    /**< the line has no column's name, or only some names, in their places */
    CSV_SAME_ORDER,  /**< the line has all names and nothing else, in the script's order */
    CSV_OTHER_ORDER, /**< the line has all names and nothing else, in another order */
    CSV_MISPLACED    /**< the line has only some names, and not all in their places */
};

/** @param values  LIMIT_COLUMNS_MAX fields; out: the fields of the line */
enum csv_head_order csv_columns_compare(const struct csv_columns *c, struct slice line,
                                        const struct csv_dialect *dialect,
                                        struct csv_field *values);

/** Put the columns that the script names in an order.
 *  @param values  of a line of CSV_OTHER_ORDER; NULL: the script's own order */
void csv_columns_order(struct csv_columns *c, const struct csv_field *values);

/** Note that the script reads a field. @return false if the field was noted before */
bool csv_columns_note_read(struct csv_columns *c, struct slice name);
/** How many of the fields that the script reads are not columns. */
uint32_t csv_columns_count_missing(const struct csv_columns *c);

/** column_names_explain for the fields that the script reads, and that are not columns. */
size_t csv_columns_explain(const struct csv_columns *c, char *into, size_t size);
