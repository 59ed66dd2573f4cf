/*
 * Rewrites a query of PostgreSQL for one key as a statement for many. Pure.
 */
#pragma once

#include "base/bytes.h"
#include "base/text.h"

/** The statement has an array of texts for each parameter of the query. Its rows have the number of
 *  a key in these arrays, from 1 on, and a row of the query as JSON.
 *  @param types         of the query's parameters, as SQL names them
 *  @param has_all_rows  each key has one row instead: a list of the query's rows, or NULL
 *  @owns the caller, until memory_free */
char *query_text_for_many(const char *query, const struct texts *types, bool has_all_rows);

/** Whether a text may be a value of a type. Only the usual types of keys are known here; the server
 *  judges other types. */
bool query_text_may_be(const char *type, struct slice text);
