/*
 * An empty field of a string column is "", which is true in Lua. This warns of the first one in a
 * column that the script tests for nil. The Lua half chooses the columns, and writes the warnings
 * (formats/csv/input.lua).
 *
 * Owner: one decoder. @thread owner only
 */
#pragma once

#include "formats/csv/csv_columns.h"

struct csv_watch {
    struct slice name;
    const char *warning;
    uint32_t place; /**< among the columns */
};

/** All zero: nothing is watched. */
struct csv_empties {
    struct csv_watch *watches; /**< those that have not warned yet */
    uint32_t count;
    uint32_t placed; /**< the first ones, which are string columns of the current file */
};

/** @param tested  names, each followed by its warning; a byte 0 ends each text. `columns` keeps a
 * copy. */
void csv_empties_init(struct csv_empties *e, struct csv_columns *columns, struct slice tested);
/** Call it whenever the columns change. */
void csv_empties_place(struct csv_empties *e, const struct csv_columns *columns);
/** @param values  of one row */
void csv_empties_check(struct csv_empties *e, const struct csv_field *values);
