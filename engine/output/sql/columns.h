/*
 * The columns of an output's table: those that the database has, and those that the script or the
 * rows ask for. Pure. The settings, with a line for each name:
 *
 *     table    its name, after that of its schema if it has one
 *     key      missing: rows are appended
 *     value    the column that gets whole values
 *     columns  "TYPE NAME"; the output then writes no others
 *     zone     of the rows' windows, if they have one
 *
 * Owner: one transaction. The next one reads the table again, since it may have been altered.
 */
#pragma once

#include "base/error.h"
#include "base/limits.h"
#include "data/time/time_zone.h"
#include "flow/settings.h"

/** How a value must be written for a column. A script can name those before COLUMN_LIST. */
enum column_type {
    COLUMN_STRING,
    COLUMN_INTEGER,
    COLUMN_NUMBER,
    COLUMN_BOOLEAN,
    COLUMN_TIME,
    COLUMN_JSON,
    COLUMN_BYTES,
    COLUMN_LIST,
    COLUMN_UNKNOWN /**< the database judges the values; of a new column: it has had none yet */
};

struct column {
    struct slice name;    /**< ends with a NUL */
    const char *sql_type; /**< without a length; NULL: the table does not have the column yet */
    const char *fallback; /**< its default, as SQL; "" if it has none */
    enum column_type type;
    struct time_zone zone; /**< of a window's start or end, if the windows have one */
    bool is_key;
    bool is_declared; /**< the script names it */
    bool is_written;  /**< the output has had a value for it, in this epoch or an earlier one */
};

struct columns {
    const struct settings *settings;
    struct column *items; /**< never move */
    uint32_t count;
    struct column *keys[LIMIT_KEY_COLUMNS_MAX];
    uint32_t key_count;
    bool has_table; /**< the database has it */
    bool is_closed; /**< the script lists the columns */
    struct arena arena;
};

/** The columns for the start and the end of a window. */
extern const char *const columns_of_window[2];

void columns_init(struct columns *c, const struct settings *settings);
void columns_deinit(struct columns *c);

/** The database has this column.
 *  @param about  four texts: its name, its type in SQL, its column_type as a word, its default */
void columns_learn(struct columns *c, char *const *about);

/** After those of the database, add the columns that the script names.
 *  @param written  what columns_written has returned in an earlier epoch, or ""
 *  @return 0, or MILL_EINVAL if the table does not fit the script */
int columns_declare(struct columns *c, const char *written, struct error *e);

/** The names of the written columns. @owns the caller */
char *columns_written(const struct columns *c);

/** Ignores case, unless a column has exactly this name. @return NULL if there is none */
struct column *columns_find(const struct columns *c, struct slice name);
/** The same, but adds a missing one. @return NULL: the name is not allowed, or there is no room */
struct column *columns_provide(struct columns *c, struct slice name);

bool column_is_of_window(const struct column *column);
/** The name of the column for a value without fields. */
struct slice columns_value_name(const struct columns *c, bool is_keyed);
