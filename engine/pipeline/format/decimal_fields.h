/*
 * The option `types` for records that are JSON, or become JSON: it makes fields decimals. A name
 * with dots is also a path through objects and lists, as "lines.price".
 *
 * A value is read as format/field.h reads a text, so it may be a number or a string. One that is
 * not a decimal fails only the function that reads it, as other wrong values of JSON do.
 *
 * Pure. @thread any
 */
#pragma once

#include "base/memory.h"
#include "pipeline/format/field.h"

/** All zero: no field is a decimal. */
struct decimal_fields {
    const struct field *items; /**< borrowed; only their names count */
    uint32_t count;
};

/** Convert the cells of one member of many records. New bytes are in the arena. */
void decimal_fields_convert(struct decimal_fields fields, struct slice name,
                            struct mill_cell *cells, uint32_t count, struct arena *arena);

/** Append a JSON text, with marks before its decimals (data/json/json_decimals.h). */
void decimal_fields_mark(struct decimal_fields fields, struct slice json, struct buffer *into);
