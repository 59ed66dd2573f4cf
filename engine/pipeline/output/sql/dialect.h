/*
 * What differs between SQL databases. The functions return 0, MILL_ESTOPPED, or an error:
 *
 *     MILL_EDOWN      waiting may help: the connection broke, a lock is held, the disk is full
 *     MILL_EREJECTED  a value or a row was refused; the connection still works
 *     MILL_EIO        the login or the statement was refused
 *
 * @thread publishing
 */
#pragma once

#include "base/text.h"
#include "pipeline/output/database.h"
#include "pipeline/output/sql/row_search.h"

struct read_back_ops;
struct sql_output;

struct dialect {
    int (*connect)(struct sql_output *o, struct error *e);
    /** Is also called after a connect that has failed. */
    void (*disconnect)(struct sql_output *o);
    /** Run a statement, or several if there are no parameters.
     *  @param values  gets all values of all rows, with "" for NULL; may be NULL */
    int (*run)(struct sql_output *o, const char *statement, const char *const *parameters,
               uint32_t count, struct texts *values, struct error *e);
    /** Begin a transaction. */
    int (*begin)(struct sql_output *o, struct error *e);
    /** Write the rows that have no refusal. Calls row_search_write, and returns as it does. */
    int (*write)(struct sql_output *o, struct row_batch *row_batch, struct error *e);
    const struct read_back_ops *read_back;

    /** A query with a row for each column of the table $1 (named as in the settings), in the form
     *  that columns_learn takes. */
    const char *describe;
    /** What an INSERT needs before its values, to write into identity columns. */
    const char *overriding;
    /** SQL that gives the elements of the JSON array $1, in a column "value". */
    const char *elements;
    /** A query that returns a row if the database's encoding lacks some characters. NULL: the
     *  encoding has all characters. */
    const char *is_narrow;
    const char *const *reserved; /**< as in struct columns */
    const char *types[COLUMN_LIST];
    const char *strict_types[COLUMN_LIST]; /**< for a table with TRAIT_STRICT */
    bool keeps_digits;                     /**< as in struct row_batch */
};

/** First member of an output to an SQL database. */
struct sql_output {
    struct database database;
    const struct dialect *dialect;
    struct row_search search;
    bool has_table; /**< when the output last looked */
    /** By line of the setting `times`: the column had numbers when the output connected. */
    bool has_numbers[LIMIT_TABLE_COLUMNS_MAX];
    /** Used while the table accepts no row. A job outside a cluster uses only the first entry. */
    struct sql_trial {
        uint64_t tried_epoch;   /**< the newest epoch that was tried */
        uint64_t retried_epoch; /**< the older epoch that the last attempt tried again */
    } trials[SHARD_COUNT];
};

/** @param parameters  end with NULL; may be NULL  @return as database_judge_error */
static inline int dialect_run(struct sql_output *o, const char *statement,
                              const char *const *parameters, struct texts *values, struct error *e)
{
    uint32_t count = 0;
    while (parameters != NULL && parameters[count] != NULL) {
        count++;
    }
    int rc = o->dialect->run(o, statement, parameters, count, values, e);
    return database_judge_error(&o->database, rc, e);
}
