/*
 * Checks and creates the tables of an output to an SQL database. The output's own table is changed
 * only with the setting `create`; otherwise the error has the statement.  @thread publishing
 */
#pragma once

#include "pipeline/output/sql/dialect.h"

/** After connecting: provide tidemill_marks and tidemill_refused, and check all that can be known
 *  of the output's table without rows.
 *  @param has_table  out */
int schema_check(struct sql_output *o, bool *has_table, struct error *e);

/**
 * Whether the table takes the output's statements, whatever their rows are.
 * @param deletes also try the statement that deletes
 */
int schema_check_statements(struct sql_output *o, const struct columns *c, bool deletes,
                            struct error *e);

/** Reads the columns of the database and the script into an empty `c`.
 *  @param written  see columns_declare */
int schema_read(struct sql_output *o, struct columns *c, const char *written, struct error *e);

/**
 * Creates the table, or adds the written columns that it lacks.
 * @return if that is not allowed: MILL_EDOWN where the rows can wait for a fix, else MILL_EREJECTED
 */
int schema_provide(struct sql_output *o, struct columns *c, struct error *e);
