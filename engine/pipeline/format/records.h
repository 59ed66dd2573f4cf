/*
 * A chunk of records as columns: rows are slices of the text as it came, columns are cells of the
 * fields that somebody reads. One for each source whose records have fields.
 *
 *                  columns: price         user
 *     rows[0]   NUMBER 12.5     STRING "ann"        of  {"user":"ann","price":12.5}
 *     rows[1]   EMPTY           STRING "bob"            {"user":"bob"}
 *
 * Fields are not declared. The first time that a script reads a field, mill_records_field reads it
 * from all rows of the chunk, and from then on it is a column of every chunk; so a row is parsed
 * once, for exactly the fields that the job reads. Columns never move.
 *
 * Owner: one worker. @thread owner only
 */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/ffi.h"
#include "base/limits.h"
#include "base/memory.h"
#include "pipeline/data/common_strings.h"
#include "pipeline/format/decoder.h"

/** A row that is not a record. */
struct record_fault {
    struct slice row;
    const char *reason; /**< lives as long as the chunk */
};

/** A good row with a field that its schema lacks. */
struct record_unknown {
    uint32_t row;
    const char *text; /**< decoder.unknown; lives as long as the chunk */
};

struct mill_records {
    struct decoder *decoder;     /**< owned */
    struct mill_slice *cut;      /**< as they were cut off the text */
    struct mill_slice *rows;     /**< the good rows */
    uint32_t count;              /**< of `rows` */
    struct record_fault *faults; /**< the bad rows, in order */
    uint32_t fault_count;        /**< of `faults` */
    uint32_t *non_finite;        /**< indexes of the rows in which NaN or an infinity is null */
    uint32_t non_finite_count;
    const char *non_finite_text; /**< the decoder's last text about such a row; NULL: none ever */
    struct record_unknown *unknown;
    uint32_t unknown_count;
    uint32_t unknown_capacity;
    struct slice names[LIMIT_FIELDS_MAX];        /**< of the fields, in the arena `kept` */
    struct mill_cell *columns[LIMIT_FIELDS_MAX]; /**< LIMIT_CHUNK_RECORDS_MAX cells each */
    struct common_strings common[LIMIT_FIELDS_MAX];
    uint32_t field_count;
    uint16_t common_last;  /**< the last number given to a common string of any field */
    bool has_marks;        /**< in: rows of JSON may come with the marks of decimals */
    struct slice readable; /**< the piece and its padding */
    struct arena kept;     /**< names */
    struct buffer marked;  /**< a text that gets the marks of its decimals */
    struct arena arena;    /**< of the chunk */
};

/** @param decoder  is owned from now on */
struct mill_records *records_create(struct decoder *decoder);
void records_destroy(struct mill_records *r);

/**
 * Announces the next piece of a partition's text.
 * @param offset   of the piece in the partition
 * @param padding  bytes that may be read after the text
 */
void records_begin(struct mill_records *r, struct slice text, uint64_t offset, size_t padding);

/**
 * Reads the next chunk from the beginning of the text into r->rows, r->columns and r->faults.
 * @param text    the piece, or its rest; borrowed until the next call
 * @param offset  of the text in its partition
 * @return bytes of the text that were used; 0 if nothing is left, or if a decoder that cuts finds
 *         no whole record
 */
size_t records_next(struct mill_records *r, struct slice text, uint64_t offset);

/**
 * Reads a chunk whose rows are cut already, as messages are. Each row is one record, or a fault.
 *  @param text  has the rows, and `padding` readable bytes after it. @return r->count
 */
uint32_t records_take(struct mill_records *r, struct slice text, size_t padding,
                      const struct mill_slice *rows, uint32_t count);
