/*
 * A side table: rows by a key, to look things up in while a stream runs (mill.table). Made of the
 * text of a file at once, and never changed: any thread may read it, and a file that was replaced
 * is another table.
 *
 *     keys (data/keyset.h)   "u1" -> 1   "u2" -> 2
 *     rows                   1 -> {"user":"u1","city":"Rome"}      as JSON, whatever the format
 *
 * Keys are strings or numbers, or arrays of them; 1 and "1" are different keys. A key may have
 * ranges or networks (side_ranges.h). What a lookup finds is an entry: a key, or one of its ranges.
 * Entries are numbered in the order of their first rows. Of several rows of an entry the last
 * counts, or all do. A row that cannot be read, or that has no key, makes the whole text invalid:
 * half a table is worse than the previous table.
 */
#pragma once

#include <stddef.h>

#include "base/bytes.h"
#include "base/error.h"
#include "base/ffi.h"
#include "pipeline/format/decoder.h"
#include "pipeline/format/side_shape.h"

struct side_options {
    bool is_stream; /**< as decoder.is_stream */
    const struct side_shape *shape;
    struct field_format form; /**< of the bounds of ranges, where they are strings */
    size_t bytes_max;         /**< of the table in memory */
};

/**
 * Builds a table from the text of a file.
 * @param text     may be freed afterwards
 * @param padding  bytes after the text that may be read
 * @param decoder  for the text's format; this function destroys it
 * @param result   out. @owns the caller, until side_destroy
 * @return 0; MILL_EFAILED with the line and its fault; MILL_EREFUSED if the decoder refuses the
 *         text (format/decoder.h); MILL_ELIMIT
 */
int side_build(struct slice text, size_t padding, struct decoder *decoder,
               const struct side_options *options, struct mill_side **result, struct error *e);
/** A table without rows. @owns the caller, until side_destroy */
struct mill_side *side_create_empty(const struct side_shape *shape, size_t bytes_max);
/**
 * Sets the name with which warnings about the table begin, and logs those about its text. Call this
 * before other threads get the table.
 */
void side_announce(struct mill_side *t, const char *label, const char *path);
/** All rows in the text's order, also those that are left out. @param count  out */
const struct mill_slice *side_all_rows(const struct mill_side *t, uint32_t *count);
/** How many rows no lookup finds, because a later row has their entry. */
uint32_t side_count_left_out(const struct mill_side *t);
/** Does nothing for NULL. */
void side_destroy(struct mill_side *t);
