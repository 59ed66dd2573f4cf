/*
 * The schema of an output's CSV or Parquet files: it learns columns and types from the rows, and
 * rejects the rows that do not fit.
 *
 * It only ever widens: a column is added, a column that had only nulls gets a type, or integers
 * become doubles. So a row that was taken fits every later schema. Its text (table_layout.h)
 * changes only then. Rows must be UTF-8 before names are learned from them, and before they are
 * written.
 *
 * Pure. @thread owner only
 */
#pragma once

#include "base/bytes.h"
#include "base/error.h"

/** So many values of a column decide its type, unless their batch ends first. */
#define TABLE_SAMPLE_VALUES 1000

struct table_schema; /* opaque */

/** @param s  out: NULL after an error. @owns the caller  @return 0, or MILL_ECORRUPT */
int table_schema_read(struct slice text, struct table_schema **s, struct error *e);
/** @param s  may be NULL */
void table_schema_destroy(struct table_schema *s);

/** Append the text of a settled schema: one line, without its end. @return 0, or MILL_ELIMIT */
int table_schema_write(const struct table_schema *s, struct buffer *into);

/**
 * Take over the columns and types that an earlier run has learned, as far as the options allow.
 *  @param s  fresh from the script
 */
void table_schema_continue(struct table_schema *s, const struct table_schema *stored);

/**
 * Learn from a row of JSON, as table_row.h describes it.
 *  @return 0, or MILL_EREJECTED: the row does not fit, and the schema is unchanged
 */
int table_schema_take(struct table_schema *s, struct slice row, struct error *why);

/**
 * End a batch: each column that has had a value has its type now.
 * @param warnings gets a line for each thing that the user must be told, once. For a declared
 *                 schema, the warnings of table_schema_tell are left out, since the workers have
 *                 reported them
 */
void table_schema_settle(struct table_schema *s, struct buffer *warnings);

/** Append the new warnings about single values, such as a number that is rounded. */
void table_schema_tell(struct table_schema *s, struct buffer *warnings);

/** Whether the option `columns` declares the whole schema. Then nothing is learned, and the workers
 * check each row. */
bool table_schema_is_declared(const struct table_schema *s);

/** How many rows it has taken since it was read. */
uint64_t table_schema_row_count(const struct table_schema *s);

/** Whether one of these rows had a column's field, even as null; or the column has a type that it
 * has learned from earlier rows. */
bool table_schema_is_filled(const struct table_schema *s, uint32_t column);

const struct table_layout *table_schema_layout(const struct table_schema *s);
