/*
 * Builds statements from a pattern and the columns of a table. Names are always quoted, and values
 * are always parameters. Pure.
 *
 *     "DELETE FROM %t WHERE <k AND |%n = $%i>"  ─►  DELETE FROM "t" WHERE "a" = $1 AND "b" = $2
 *
 * <XSEPARATOR|ITEM> repeats ITEM for some columns, in the table's order. X is w for the written
 * ones, k for those of the key, and o for the written ones outside the key.
 *
 *     %t  the table                %n  the column's name       %y  its type in SQL
 *     %i  its number in the list   %(  and %) enclose a value that the column's default replaces
 *                                      if it is NULL
 */
#pragma once

#include "output/sql/columns.h"

/** The caller owns what these functions return. */
char *statement_build(const struct columns *c, const char *pattern);

/** An INSERT that replaces the row with the same key, if the output has a key.
 *  @param pattern  all but its ON CONFLICT */
char *statement_upsert(const struct columns *c, const char *pattern);

/** @param types  the database's names for them, by enum column_type */
char *statement_create(const struct columns *c, const char *const *types);
char *statement_add_column(const struct columns *c, const struct column *column,
                           const char *const *types);
