/*
 * Numbers of any kind, as cells: doubles, signed and unsigned 64-bit integers, and as PACKED also
 * decimals, long integers and sums beyond 2^53.
 */
#pragma once

#include <math.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/buffer.h"
#include "base/bytes.h"
#include "base/ffi.h"

/** Whether the value of a cell of this kind is the 8 bytes of its union. */
static inline bool kind_is_number(uint32_t kind)
{
    return kind == MILL_NUMBER || kind == MILL_INT64 || kind == MILL_UINT64;
}

/** Whether a double is a whole number up to 2^53. */
static inline bool number_is_whole(double v)
{
    return fabs(v) <= 0x1p53 && v == (double)(int64_t)v;
}

/** The number that a msgpack value is. It borrows the bytes. @return EMPTY for other values */
struct mill_cell number_of_msgpack(struct slice bytes);

/** @return false if the number is not a decimal */
bool number_as_decimal(const struct mill_cell *number, struct mill_decimal *d);

/**
 * A number as the nearest double plus a rest, which is 0 for a double. Such pairs sort as the
 * numbers do, by their first 30 digits at least. Up to 2^53, a decimal's rest is what it has more
 * than the double's shortest text.
 */
struct split_number {
    double near;
    double rest;
};
struct split_number number_split(const struct mill_cell *number);

/** Appends the pair as msgpack: as a number if one is equal, else as a list of the two. A full
 * buffer gets `failed` set. */
void number_add_split(struct buffer *into, struct split_number n);
/** Reads what number_add_split writes, or any number. @return false for other values */
bool number_read_split(struct slice bytes, struct split_number *n);

/** Whether a new number takes the place of the largest, or smallest, so far. Of two equal numbers,
 * the more exact kind stays, or the decimal with more places, so that the order in which they come
 * does not matter. */
bool number_is_extreme(const struct mill_cell *next, const struct mill_cell *so_far, bool is_max);
