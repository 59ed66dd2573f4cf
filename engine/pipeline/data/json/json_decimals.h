/*
 * Decimals in the JSON text of a record.
 *
 * A record that leaves its chunk is only its text, and a field that `types` has made a decimal must
 * still be one after a shuffle or a restart. So its value has a *mark* before it: three blanks that
 * no program writes there. The text stays JSON for all readers, and cursors (json_read.h) report
 * the decimal. mill_json_decimal writes the mark too, so that a file with types can give decimals
 * their own. Marks are dropped where JSON leaves the engine: json_make_utf8 in json.h.
 *
 * Pure. @thread any
 */
#pragma once

#include "base/buffer.h"
#include "base/bytes.h"
#include "base/ffi.h"

#define JSON_DECIMAL_MARK       "\r\t\r" /* stored for ever */
#define JSON_DECIMAL_MARK_BYTES 3

/** @param value  in a container, whose bracket ends the looking back */
static inline bool json_is_marked(const char *value)
{
    return value[-1] == '\r' && value[-2] == '\t' && value[-3] == '\r';
}

/** The cell of a marked value: a NUMBER with MILL_IS_DECIMAL, or BAD.
 * @param cell  what the token is without its mark */
struct mill_cell json_marked_cell(struct mill_cell cell, struct slice token);

/** Like cell_msgpack_to_json, for showing a state: decimals get their mark, and NaN and infinities
 * become "NaN", "Infinity" and "-Infinity". In cell.c. */
int json_add_with_marks(struct slice value, struct buffer *into);

/**
 * Append a text without its marks.
 * @param places  gets ",N" for each mark: N numbers and strings come before its value in the text
 */
void json_split_marks(struct slice text, struct buffer *into, struct buffer *places);
/** The reverse. @param places  ascending numbers, with anything between them
 *  @return false: a place is not that of a number */
bool json_join_marks(struct slice text, struct slice places, struct buffer *into);

/** Remove the marks in a buffer, from an offset on. row_writers.lua declares this too. */
#pragma GCC visibility push(default)
void mill_json_drop_marks(struct buffer *b, size_t from);
#pragma GCC visibility pop
