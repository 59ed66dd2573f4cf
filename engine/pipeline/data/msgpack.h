/*
 * msgpack: how values are kept outside the Lua heap (state, shuffled records, rows).
 *
 * Values have their shortest form. Before a value is read, msgpack_scan() checks its counts against
 * the bytes left and nesting against LIMIT_VALUE_DEPTH_MAX, because lists are allocated by these
 * counts (five bytes could ask for 96 GB).
 *
 * Numbers: a double that is a whole number within 2^53 is written as an integer, -0 and all
 * others as a float; so 1.0 and 1 are one value, and every double comes back bit for bit.
 *
 * Records that a script sees as views are kept as they came: an extension of type
 * MSGPACK_RECORD whose bytes are the text of a JSON object.
 *
 * Inside of an array or a map, an extension of type MSGPACK_SPELLED holds details that a script's
 * table keeps hidden (lua/tidemill/values/spelling.lua): a number as the 8 bytes of a float,
 * followed by its text in JSON; or just "null", for a member that is null.
 *
 * A long integer (data/long_integer.h) is such a number, and may also stand alone. So may a decimal
 * (data/decimal.h), which has the same bytes in an extension of type MSGPACK_DECIMAL. Code that
 * knows neither thus finds the nearest double, and all digits.
 *
 * A sum beyond 2^53 has these bytes too, in an extension of type MSGPACK_SUM. To C it is an integer
 * like any other; a script computes with it differently (lua/tidemill/values/wholes.lua).
 *
 * Values are written with mill_pack_* of base/tidemill_ffi.h, as the Lua half does.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/error.h"
#include "base/ffi.h"

/** The types of the extensions; stored for ever. */
#define MSGPACK_RECORD  1
#define MSGPACK_SPELLED 2
#define MSGPACK_DECIMAL 3
#define MSGPACK_SUM     4

/** Whether a byte can be part of a number in JSON. */
static inline bool msgpack_is_of_number(char c)
{
    return (c >= '0' && c <= '9') || c == '.' || c == '-' || c == '+' || c == 'e' || c == 'E';
}

/** Append a number with its text. */
void msgpack_add_spelled(struct buffer *b, double number, struct slice text);

/**
 * Returns the JSON text of a MSGPACK_SPELLED number or null, or of a decimal; data is NULL for any
 * other value.
 * @param value one whole value
 * @param number out: NaN for null
 */
struct slice msgpack_spelling(struct slice value, double *number);

/** @param value one whole value */
bool msgpack_is_decimal(struct slice value);
bool msgpack_is_sum(struct slice value);

/** The text of a record; data is NULL for any other value. @param value one whole value */
struct slice msgpack_record(struct slice value);

/** Appends what comes before the JSON in a MSGPACK_RECORD extension. */
void msgpack_add_record_head(struct buffer *b, uint32_t size);
/** Appends a string whose bytes are a MSGPACK_RECORD extension with this JSON. */
void msgpack_add_packed_record(struct buffer *b, struct slice json);

/**
 * Reads the header of an array, whose elements follow.
 * @return bytes of the header, 0 if the value is not an array
 */
size_t msgpack_array_header(const void *bytes, size_t size, uint32_t *count);
/** Like msgpack_array_header, for a map: its names and values follow, one after the other. */
size_t msgpack_map_header(const void *bytes, size_t size, uint32_t *count);
/** A value that was scanned: a scalar, or the header of an array or map, whose values follow. */
struct msgpack_item {
    struct slice scalar; /**< data NULL: it is a header */
    bool is_map;
    uint32_t count;
};

/** Returns the item at *at, and moves *at to the item's end. */
struct msgpack_item msgpack_step(struct slice bytes, size_t *at);
/**
 * Returns the value at *at, borrowed, and moves *at to its end. Empty if it is not a whole value.
 */
struct slice msgpack_next(struct slice bytes, size_t *at);

/**
 * Measure the value at the start of the bytes without allocating.
 * @param value_size  out: its bytes
 * @return 0, or MILL_ECORRUPT: cut short, counts beyond the bytes left, too deep, or an
 *         extension that is not one of ours
 */
int msgpack_scan(const void *bytes, size_t size, size_t *value_size);

/** Whether the bytes are one value that msgpack_scan takes, and without any extension: an extension
 * that another program wrote is not one of our records. */
bool msgpack_is_plain(const void *bytes, size_t size);

enum msgpack_found {
    MSGPACK_WHOLE,
    MSGPACK_SHORT, /**< the bytes end within the value */
    MSGPACK_NONE   /**< invalid, or larger than a record may be */
};

/**
 * Find the end of the value at the start of a stream, at any depth and with any extension.
 * @param value_size  out, when WHOLE
 */
enum msgpack_found msgpack_measure(const void *bytes, size_t size, size_t *value_size);
