/*
 * The columns of an output's table: those that the database has, and those that the script or the
 * rows ask for. Pure. The settings, with a line for each name:
 *
 *     table    its name, after that of its schema if there is a schema
 *     key      missing: rows are appended
 *     value    the column that gets whole values
 *     columns  "TYPE NAME"; the output then writes no others
 *     units    "UNIT NAME", for numbers that are times
 *     nulls    "keep": a null is NULL, not the column's default
 *     missing  "keep": an upsert keeps the columns that its row lacks; implies `nulls` = "keep"
 *     zone     of the rows' windows, if they have a zone
 *     times    fields that are times in milliseconds, if their column can hold a time
 *
 *     is_quiet        no warning about defaults, generated columns, or a table that is missing
 *     has_many_zones  the windows have no common zone, so no column can get their local time
 *     checked_keys    a row is refused if its key and a field differ in one of these key columns;
 *                     in the others, the key wins. Missing: the key wins, with a warning
 *     fieldless_keys  key columns for which the value has no field. In these, the key also wins in
 *                     rows that an earlier script has left
 *
 * A GENERATED ALWAYS identity takes a row's field only in a new row. In a view, a generated column
 * is recognized only if the view does not rename it. In SQLite's STRICT tables, a new column has
 * the type ANY for numbers and times, and INTEGER for booleans. A field that was read as a time
 * stays a number of milliseconds in such an ANY column, in a column for numbers, and in one that
 * holds numbers.
 *
 * If no row has a field for a NOT NULL column without a default, updates succeed and new rows are
 * refused. Those updates need missing = "keep" through a view, or with a trigger that runs only
 * before an INSERT. If a row has two values for one column, the first is written, with a warning.
 *
 * Owner: one transaction. The next transaction reads the table again, since it may have been
 * altered.
 */
#pragma once

#include "base/error.h"
#include "base/limits.h"
#include "pipeline/data/time/time_zone.h"
#include "pipeline/flow/settings.h"

/** How a value must be written for a column. A script can name the types before COLUMN_LIST. */
enum column_type {
    COLUMN_STRING,
    COLUMN_INTEGER,
    COLUMN_NUMBER,
    COLUMN_BOOLEAN,
    COLUMN_TIME,
    COLUMN_JSON,
    COLUMN_BYTES,
    COLUMN_DECIMAL, /**< only until it is created: then it is a number, or unknown */
    COLUMN_LIST,
    COLUMN_UNKNOWN /**< the database judges the values; or a new column has had no value yet */
};

/** What the database says of a column. traits_of in columns.c has each trait's word. */
enum column_trait {
    TRAIT_GENERATED = 1 << 0,      /**< the database computes it, and takes no value */
    TRAIT_IDENTITY = 1 << 1,       /**< the database numbers the rows that have no value */
    TRAIT_FIXED = 1 << 2,          /**< an UPDATE cannot set it */
    TRAIT_HIDDEN_DEFAULT = 1 << 3, /**< it may have a default that `fallback` does not show */
    TRAIT_REQUIRED = 1 << 4,       /**< a new row must have a value for it */
    TRAIT_DATE = 1 << 5,
    TRAIT_TIME_OF_DAY = 1 << 6,
    TRAIT_INTERVAL = 1 << 7,
    /* of the whole table */
    TRAIT_NO_COPY = 1 << 8,
    TRAIT_RULES = 1 << 9,
    TRAIT_STRICT = 1 << 10, /**< SQLite allows only its basic types */
};

/** What happened to a column's values that the user should hear of: column_notes.h. */
enum column_note {
    NOTE_GENERATED = 1 << 0,
    NOTE_FIXED = 1 << 1,
    NOTE_NULL = 1 << 2,
    NOTE_MISSING = 1 << 3,
    NOTE_UNIT = 1 << 4,
    NOTE_NANOSECONDS = 1 << 5,
    NOTE_KEY_NUMBER = 1 << 6,
    NOTE_KEY_DIGITS = 1 << 7, /**< a string that spells a whole number */
};

#define COLUMN_TEXTS 6 /* for columns_learn */

struct column {
    struct slice name;    /**< ends with a NUL */
    const char *sql_type; /**< without a length; NULL: the table does not have the column yet */
    const char *fallback; /**< its default, as SQL; "" if it has none */
    enum column_type type;
    enum column_type element; /**< of a COLUMN_LIST */
    unsigned traits;
    unsigned notes;
    uint32_t
        interval_fields;   /**< PostgreSQL's modifier of a type such as `interval minute`; or 0 */
    int64_t unit_ns;       /**< of the setting `units`; or 0 */
    struct time_zone zone; /**< of a window's start or end, if the windows have one */
    bool is_key;
    bool is_declared; /**< the script lists the column */
    bool is_json;     /**< the table or the script gives it the type JSON */
    bool is_written;  /**< the output has had a value for the column, in any epoch so far */
    bool is_filled;   /**< a row of this transaction has had its field, even as null */
    uint32_t place;   /**< of a declared column, in the script's list */
};

struct columns {
    const struct settings *settings;
    struct column *items; /**< their addresses never change */
    uint32_t count;
    struct column *keys[LIMIT_KEY_COLUMNS_MAX];
    uint32_t key_count;
    uint32_t declared_count;
    const char *const *reserved; /**< names that no new column may have, up to a NULL; or NULL */
    bool has_table;              /**< the database has the table */
    bool is_closed;              /**< the script lists the columns */
    bool keeps_nulls;
    bool keeps_missing;
    unsigned traits; /**< of all columns */
    struct arena arena;
};

/** The columns for the start and the end of a window. */
extern const char *const columns_of_window[2];

void columns_init(struct columns *c, const struct settings *settings);
void columns_deinit(struct columns *c);

/** The database has this column.
 *  @param about  its name, its type in SQL, its column_type as a word, its default, its traits as
 *                words with blanks between them ("fields=N" for interval_fields), and the
 *                column_type of its elements */
void columns_learn(struct columns *c, char *const *about);

/** After the database's columns, add the columns that the script names.
 *  @param written  what columns_written has returned in an earlier epoch, or ""
 *  @return 0, or MILL_EINVAL if the table does not fit the script */
int columns_declare(struct columns *c, const char *written, struct error *e);

/** The names of the written columns. @owns the caller */
char *columns_written(const struct columns *c);

/** Ignores case, unless a column has exactly this name. @return NULL if no column matches */
struct column *columns_find(const struct columns *c, struct slice name);
/** Like columns_find, but adds a missing column. @return NULL: a forbidden name, or no room */
struct column *columns_provide(struct columns *c, struct slice name);

/** Whether an upsert must look for the row before it offers a new row. A database checks the
 * constraints of a new row first, and our row would lack columns that the stored row has. */
bool columns_need_update_first(const struct columns *c);

/** Whether a setting has a line with the column's name. Ignores case. @param lines  may be NULL */
bool column_is_listed(const struct column *column, const char *lines);

bool column_is_of_window(const struct column *column);
/** The name of the column for a value without fields. */
struct slice columns_value_name(const struct columns *c, bool is_keyed);
