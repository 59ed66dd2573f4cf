/*
 * Cells: msgpack values as numbers and slices, where no Lua is needed to look at them.
 */
#pragma once

#include <stdbool.h>
#include <string.h>

#include "base/buffer.h"
#include "base/bytes.h"
#include "base/ffi.h"

static inline struct mill_cell cell_number(double v)
{
    struct mill_cell cell = {.kind = MILL_NUMBER, .len = 1, .num = v};
    return cell;
}

/** A cell whose value is bytes. They are borrowed. */
static inline struct mill_cell cell_bytes(enum mill_kind kind, struct slice bytes)
{
    struct mill_cell cell = {.kind = (uint16_t)kind, .len = (uint32_t)bytes.size};
    cell.ptr = bytes.data;
    return cell;
}

/** Returns a cell for an unreadable value, with the reason. */
static inline struct mill_cell cell_bad(const char *reason)
{
    return cell_bytes(MILL_BAD, slice_of(reason));
}

/** A msgpack value as a cell: numbers that a double holds exactly as NUMBER, strings as STRING,
 * records as RECORD, all else as PACKED. The cell borrows the bytes. Empty bytes give EMPTY. */
struct mill_cell cell_of_msgpack(struct slice bytes);

/** Like cell_of_msgpack, but only arrays and maps stay PACKED, and nil is EMPTY. Binary data is a
 * STRING. A number with its text is a NUMBER whose `known` is not 0; msgpack_spelling() has the
 * text. */
struct mill_cell cell_of_scalar(struct slice bytes);

/** The bytes of a cell that has some. */
static inline struct slice cell_slice(const struct mill_cell *cell)
{
    struct slice s = {cell->ptr, cell->len};
    return s;
}

/** Whether a cell is a NUMBER that is only near a decimal or a long integer, whose text has it. */
static inline bool cell_is_near(const struct mill_cell *cell)
{
    return cell->kind == MILL_NUMBER && (cell->known & (MILL_IS_LONG | MILL_IS_DECIMAL)) != 0;
}

/** The value of a name in a msgpack map, as msgpack. @return borrowed; empty if the map has no such
 *  name, or is damaged */
struct slice cell_find(struct slice map, const char *name);

/** Append a cell as msgpack. EMPTY, BOXED, LIST and BAD are not values: returns false and appends
 * nothing. */
bool cell_add_msgpack(const struct mill_cell *cell, struct buffer *into);
/** Appends a cell as JSON. A value that JSON cannot express becomes null. */
void cell_add_json(const struct mill_cell *cell, struct buffer *into);
/** Append the msgpack value at the beginning of the bytes as JSON; NaN and infinities become null.
 *  @param used  out: bytes of the value  @return 0, or MILL_ECORRUPT */
int cell_msgpack_to_json(struct slice bytes, size_t *used, struct buffer *into);
/** Like cell_msgpack_to_json, for one value that msgpack_scan accepts. */
void cell_scanned_to_json(struct slice value, struct buffer *into);

/** Whether two cells hold the same value: equal numbers (bit for bit), or equal bytes. */
bool cell_equals(const struct mill_cell *a, const struct mill_cell *b);

/** Whether a cell's value is the `len` bytes at `ptr`. */
static inline bool cell_has_bytes(const struct mill_cell *cell)
{
    return cell->kind == MILL_STRING || cell->kind == MILL_PACKED || cell->kind == MILL_RECORD ||
           cell->kind == MILL_LIST || cell->kind == MILL_BAD;
}
