/*
 * What the server's catalog says of the tables that a job follows.
 *
 * Functions return as those of postgres.h do. With MILL_EIO, the message names the SQL that helps.
 *
 * @thread one at a time
 */
#pragma once

#include "connectors/postgres/follow/change_line.h"
#include "connectors/postgres/follow/charset.h"
#include "connectors/postgres/follow/position.h"
#include "connectors/postgres/postgres.h"

#define PG_VERSION_WITH_GENERATED 180000 /* it can publish generated columns */

struct pg_table {
    const char *name;      /**< as the script has it; borrowed, like the next */
    const char *wanted;    /**< the option `columns`: each name between line ends; NULL: all */
    uint64_t times;        /**< a hash of its event times in the script */
    bool is_awaited;       /**< events are joined with its rows */
    bool is_stamped;       /**< its lines say when they happened */
    bool may_lose_columns; /**< that the script reads */

    /* Set by pg_table_read. */
    uint32_t oid;
    char *quoted; /**< schema and name, for SQL */
    bool is_partitioned;
    uint64_t row_estimate;
    struct pg_layout layout; /**< only of the columns that rows have; without their forms */
    char *left_out; /**< as `wanted`: columns that are not published, or ignored; or NULL */
    struct pg_shape shape;
    const char *change;     /**< why rows that were read in the earlier shape are stale; or NULL */
    bool lacks_column_read; /**< the script has begun to read a column that its rows ignore */
    bool has_new_name;      /**< the script names a column that it did not in the earlier shape */
    bool lacks_name;        /**< and rows that were read in that shape may lack the column */
};

/** A connection, and what it has found out about its server. */
struct pg_catalog {
    struct postgres *server;
    const char *slot; /**< the name of the slot and of the publication; borrowed */
    char *user;       /**< quoted for SQL */
    uint64_t version;
    char *zone; /**< of the application's sessions */
    struct pg_style style;
    struct pg_charset charset;
    uint64_t publication; /**< its oid; 0: the server has no such publication */
    uint64_t publication_version;
    bool sends_roots;     /**< the changes of a partition are sent as those of its table */
    bool sends_generated; /**< stored generated columns are published */
};

/** What the script reads. The names are between line ends. */
struct pg_reads {
    const char *names;  /**< of any value. Such a column keeps its name in the rows */
    const char *fields; /**< all that it can see of a table's rows; NULL: the whole rows */
    bool has_rows;      /**< the stored rows stay, unless the table has changed */
};

/** Connect, and check the server's settings and the user's rights. Close it in any case. */
int pg_catalog_open(struct pg_catalog *c, const struct settings *settings,
                    const atomic_bool *is_stopped, struct error *e);
void pg_catalog_close(struct pg_catalog *c);

/** Fix how a connection writes values, and lift the limits that a role may have on its time. */
int pg_prepare_session(struct postgres *server, struct error *e);

/** The table of the source's settings with this index, not yet read. */
struct pg_table pg_table_of(const struct settings *settings, uint32_t index);
/** Read a table, and refuse it if it cannot be followed, or if publishing it would make the
 *  application's writes fail. @param earlier  all zero for a table that is new to the job */
int pg_table_read(const struct pg_catalog *c, struct pg_table *t, const struct pg_shape *earlier,
                  const struct pg_reads *reads, struct error *e);
bool pg_table_wants(const struct pg_table *t, const char *column);
void pg_table_deinit(struct pg_table *t);

/* --- for SQL --- */

/** Run a query whose rows have `width` values. @param parameters  ends with NULL; may be NULL
 *  @return how many rows `values` has now, or an error */
int pg_query(struct postgres *server, const char *query, const char *const *parameters,
             uint32_t width, struct texts *values, struct error *e);
/** The same for a query that gives one row. @return 0, or an error */
int pg_query_row(struct postgres *server, const char *query, const char *const *parameters,
                 uint32_t width, struct texts *values, struct error *e);
uint64_t pg_number(const char *value);
/** Add a value to a hash of a shape. */
void pg_mix(uint64_t *hash, const char *value);
/** Append a name in quotes. */
void pg_add_name(struct buffer *sql, const char *name);
