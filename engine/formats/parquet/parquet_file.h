/*
 * Writes Parquet files with flat columns, all of which may have nulls.
 *
 *     "PAR1"   row group ...   footer   its size   "PAR1"
 *
 * Rows stay in memory until they fill a row group (LIMIT_ROW_GROUP_BYTES). The caller may empty
 * `out` between calls. If `out` reaches its maximum, it sets its failed flag, and the file is lost.
 *
 * Pure. @thread owner only
 */
#pragma once

#include "formats/parquet/parquet_column.h"

struct parquet_file; /* opaque; it writes one file after another */

struct parquet_file *parquet_file_create(uint32_t columns_max);
void parquet_file_destroy(struct parquet_file *f);

/**
 * Add a column, before the first file.
 * @param name  borrowed
 * @return the column, which belongs to `f`
 */
struct parquet_column *parquet_file_add_column(struct parquet_file *f, struct slice name,
                                               enum parquet_type type);

/** Begin a file. An earlier file that was not ended is forgotten. */
void parquet_file_begin(struct parquet_file *f, struct buffer *out);

/* Give the open row a value, at most one for each column. The other columns are null. */
void parquet_file_put_text(struct parquet_file *f, struct parquet_column *c, struct slice text);
/** @param bits  of an integer or a double; 0 or 1 for a boolean */
void parquet_file_put_bits(struct parquet_file *f, struct parquet_column *c, uint64_t bits);
/** @param high, low  the halves of the number of units of the last place */
void parquet_file_put_decimal(struct parquet_file *f, struct parquet_column *c, uint64_t high,
                              uint64_t low);

void parquet_file_end_row(struct parquet_file *f, struct buffer *out);
void parquet_file_end(struct parquet_file *f, struct buffer *out);
