/*
 * Takes apart a row of the format "rows" (compile/row_writers.lua), for databases, charts and
 * metrics. Pure. Cells borrow from the row.
 */
#pragma once

#include "base/limits.h"
#include "pipeline/data/cell.h"

/** Room for a row as text, even if each of its bytes is escaped twice. */
#define ROW_TEXT_BYTES_MAX (16 * LIMIT_RECORD_BYTES_MAX)

/** Before a row, these bytes make it delete its key, also if its fields have that key. Repairs and
 * withdrawals (api/outputs/target_keys.lua) make such rows. They read as {"delete": ROW}, in a long
 * form of msgpack that no value of a script has. */
#define ROW_DELETION                                                                               \
    "\xdf\0\0\0\1\xa6"                                                                             \
    "delete"

/** A member is MILL_EMPTY if the row lacks it, or if it is null. */
struct row_fields {
    struct mill_cell key;
    struct mill_cell value;
    struct mill_cell window[2]; /**< the window's start and end, in ms */
};

/** Like cell_of_scalar. But a decimal or a long integer keeps its digits: it is JSON text, as a
 * LIST is, and `known` says which it is. */
struct mill_cell row_fields_cell(struct slice value);

static inline bool row_fields_is_exact(const struct mill_cell *value)
{
    return value->kind == MILL_LIST && value->known != 0;
}

/** Remove ROW_DELETION from the start of a row. @return whether the row had it */
bool row_fields_take_deletion(struct slice *row);
struct row_fields row_fields_read(struct slice row, bool is_keyed);
/** @param start_ms  out  @return false: the pair has no window */
bool row_fields_window(struct slice pair, int64_t *start_ms);
/** Append a pair with another value. @param value  msgpack */
void row_fields_with_value(struct slice pair, struct slice value, struct buffer *into);

/** Returns a value as text: a string unchanged; NaN, Infinity and -Infinity as these words; other
 *  values as JSON.
 *  @return borrowed from the value or from `scratch`, which is cleared first */
struct slice row_fields_text(const struct mill_cell *value, struct buffer *scratch);

/** Append a value as JSON that is valid UTF-8. */
void row_fields_add_json(const struct mill_cell *value, struct buffer *into);
