/*
 * The rows of a script's own query, for a lookup, a mill.table or net.query. The server writes them
 * as JSON, and the types of its columns say what is left to do (value_forms.h).
 *
 * @thread one at a time
 */
#pragma once

#include "connectors/postgres/postgres.h"
#include "connectors/postgres/value_forms.h"

/** All zero: no query was described. */
struct result_forms {
    struct pg_style style;
    struct texts columns; /**< as postgres_describe gives them */
    uint32_t *oids;
    bool changes_rows;
};

/**
 * Find the forms for a query's columns, and warn of those that the job compares in another way than
 * the server. It asks the server only if the columns are new.
 * @param columns  of postgres_describe; emptied
 * @return as postgres_run
 */
int result_forms_find(struct result_forms *f, struct postgres *p, struct texts *columns,
                      struct error *e);
void result_forms_deinit(struct result_forms *f);

/** As query_ops.list_reformed. @param columns  of postgres_describe */
void result_forms_list_reformed(const struct texts *columns, struct texts *into);

/** Give a row, or a list of rows, its forms. @return `json`, or the text of `scratch` */
struct slice result_forms_of(const struct result_forms *f, struct slice json,
                             struct buffer *scratch);
/** The same for each line of a buffer. It fails if the lines no longer fit. */
void result_forms_rewrite(const struct result_forms *f, struct buffer *lines);
