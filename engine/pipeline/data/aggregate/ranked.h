/*
 * The values that top(n) of windows keeps, with the numbers that rank them.
 *
 * They are a msgpack list of entries. An entry is a list: value, time, epoch, block, place in the
 * block, score, number, true. The number orders the entries of one record; `true`, which may be
 * missing, says that the value is a string with the msgpack of the value in it. Aggregates in Lua
 * read and write the same (api/stages/accumulators.lua). The score of a string or a list is a
 * string with its encoded key.
 *
 * In format 1 (state/keys.h), an entry whose value is not packed ends with the score. Its number is
 * 0, and entries of one record keep their order in the list.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/buffer.h"
#include "base/bytes.h"
#include "base/ffi.h"

struct ranked {
    double score;
    double rest;     /**< of a score that is not a double: data/numbers.h */
    struct slice by; /**< the key of a score that is not a number (data/order.h); borrowed */
    double place[4]; /**< time, epoch, block, place in it */
    double number;
    struct slice bytes; /**< the entry, borrowed */
};

/** @return below 0: a has the larger score */
int ranked_compare_scores(const struct ranked *a, const struct ranked *b);
/** Larger scores come first, then earlier places. @return below 0: a comes before b */
int ranked_compare(const struct ranked *a, const struct ranked *b);

/**
 * Append the entry of a value. A full buffer gets `failed` set.
 * @param value  a record, or one msgpack value as PACKED
 */
void ranked_add(struct buffer *into, const struct ranked *rank, const struct mill_cell *value);

/**
 * Reads the entry at *at, and moves *at to the entry's end. msgpack_scan must accept the list.
 * @return false if the entry is damaged
 */
bool ranked_next(struct slice entries, size_t *at, struct ranked *rank);
/** The value of an entry that was read. It borrows the bytes. */
struct mill_cell ranked_value(const struct ranked *rank);
