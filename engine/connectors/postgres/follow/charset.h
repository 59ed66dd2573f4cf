/*
 * The encoding of a database. The server converts text to UTF-8, but a character that it cannot
 * convert fails the whole snapshot, or the replication, however often it is tried. So the job asks
 * for the stored bytes of such a database, and converts them itself. It asks the server once what
 * each character means, since iconv has other tables.
 *
 * Each byte of a character without a meaning becomes PG_ESCAPE (change_line.h). SQL_ASCII has no
 * characters, so its bytes stay.
 *
 * Functions return as those of postgres.h do. @thread one at a time
 */
#pragma once

#include "connectors/postgres/follow/pgoutput.h"
#include "connectors/postgres/postgres.h"

/** All zero: the server converts. */
struct pg_charset {
    char name[16];             /**< the encoding to ask the server for; empty: UTF-8 */
    struct postgres *server;   /**< borrowed; must not be in a transaction when it is asked */
    struct charset_row **rows; /**< the meanings so far; NULL: the bytes need no conversion */
};

/** @param encoding  the database's, as PostgreSQL names it */
void pg_charset_init(struct pg_charset *c, const char *encoding, struct postgres *server);
void pg_charset_deinit(struct pg_charset *c);

/** Append a text as UTF-8. */
int pg_charset_add(const struct pg_charset *c, struct slice text, struct buffer *into,
                   struct error *e);

/** Convert the values of a row. @param texts  is cleared, and gets the memory of the values */
int pg_charset_convert(const struct pg_charset *c, struct pg_tuple *row, struct buffer *texts,
                       struct error *e);
