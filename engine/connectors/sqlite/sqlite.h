/*
 * A database of SQLite. Functions return 0, MILL_ESTOPPED, or an error with the library's words:
 *
 *     MILL_EDOWN      waiting may help: a lock outlasts the timeout, the disk is full
 *     MILL_EREJECTED  a value or a row was refused
 *     MILL_EIO        the statement was refused
 *
 * Statements name their parameters $1, $2 and so on.  @thread one at a time
 */
#pragma once

#include "base/ffi.h"
#include "base/text.h"
#include "pipeline/client/timeout.h"
#include "pipeline/flow/settings.h"

struct sqlite;       /* opaque */
struct sqlite3_stmt; /* the library's */

/** Open it for writing; a missing file is created. @param settings  file and timeout; borrowed
 *  @param result  out, also after a failure. @owns the caller, until sqlite_close */
int sqlite_open(struct sqlite **result, const struct settings *settings,
                const atomic_bool *is_stopped, struct error *e);
/** Whether outputs can use that sqlite3_libversion_number(). Open to tests. */
int sqlite_check_version(int number, struct error *e);
/** Does nothing for NULL. An open transaction is rolled back. */
void sqlite_close(struct sqlite *s);

/** For this connection. Temporary triggers fire in any case. */
void sqlite_enable_triggers(struct sqlite *s, bool are_on);

/** Run one statement, as postgres_run does. */
int sqlite_run(struct sqlite *s, const char *statement, const char *const *parameters,
               uint32_t count, struct texts *values, struct error *e);

/* --- a statement that runs many times. Its parameters are ?1, ?2 and so on. --- */

/** @param result  out. @owns the caller, until sqlite_forget, which also takes NULL */
int sqlite_prepare(struct sqlite *s, const char *statement, struct sqlite3_stmt **result,
                   struct error *e);
void sqlite_forget(struct sqlite3_stmt *statement);
/** @param number  from 1 on  @param value  not a table; a string is copied */
void sqlite_bind(struct sqlite3_stmt *statement, int number, const struct mill_cell *value,
                 bool is_blob);
/** Only in a transaction. After MILL_EREJECTED, that is still open. */
int sqlite_execute(struct sqlite *s, struct sqlite3_stmt *statement, struct error *e);
/** Run a query of a text and a flag, and pass on its rows until `fn` fails. */
int sqlite_each_row(struct sqlite *s, struct sqlite3_stmt *query,
                    int (*fn)(void *context, struct slice text, bool flag, struct error *e),
                    void *context, struct error *e);
/** Run a query, and pass on its rows as objects of JSON until `fn` fails. */
int sqlite_each_object(struct sqlite *s, struct sqlite3_stmt *query,
                       int (*fn)(void *context, struct slice object, struct error *e),
                       void *context, struct error *e);
/** An sqlite_execute has failed in a way that cannot be its row's fault, such as a damaged file, or
 *  has ended the transaction. */
bool sqlite_is_troubled(const struct sqlite *s);

/* --- a script's query that runs many times --- */

/** As sqlite_open, but read-only: a missing file is an error. */
int sqlite_open_to_read(struct sqlite **result, const struct settings *settings,
                        const atomic_bool *is_stopped, struct error *e);
/** As sqlite_prepare, but it must be one statement that only reads, and has a parameter. */
int sqlite_prepare_query(struct sqlite *s, const char *query, struct sqlite3_stmt **result,
                         struct error *e);
/** ?2 and $2 get the second value, and other parameters go by their order.
 *  @return false: the query takes another number of values */
bool sqlite_bind_all(struct sqlite3_stmt *query, const struct mill_cell *values, uint32_t count);
/** Append at most `most` rows as objects of JSON, with commas between, until the buffer fails.
 *  @return how many, and one more if `most` were not all; or an error, which is MILL_EREJECTED if
 *          the values may be to blame */
int sqlite_read_rows(struct sqlite *s, struct sqlite3_stmt *query, int most, struct buffer *rows,
                     struct error *e);
