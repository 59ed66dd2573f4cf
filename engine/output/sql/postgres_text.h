/*
 * Values as the text that PostgreSQL reads. The server judges whether they fit. Pure.
 */
#pragma once

#include "output/sql/row_batch.h"

/** @param value  not MILL_EMPTY  @return borrowed from the value, or from `scratch` */
struct slice postgres_text_of(const struct column *column, const struct mill_cell *value,
                              struct buffer *scratch);

/** Append the written columns of a row in the text format of COPY, without the line end. */
void postgres_text_add_row(const struct columns *c, const struct row_batch_row *row,
                           struct buffer *scratch, struct buffer *into);
