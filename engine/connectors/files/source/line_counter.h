/*
 * Counts the lines of a file up to a record, for scripts that ask (mill.origin). What was counted
 * is kept, so the next block of the file is counted from there. A packed file is unpacked once more
 * for it.
 *
 * Owner: one file reader. @thread the owner's
 */
#pragma once

#include <stdatomic.h>
#include <stdint.h>

#include "pipeline/source/source.h"

struct line_counter; /* opaque */

/** @param is_unwanted  borrowed; not 0: counting ends. @owns the caller, until
 * line_counter_destroy */
struct line_counter *line_counter_create(const atomic_int *is_unwanted);
/** Does nothing for NULL. */
void line_counter_destroy(struct line_counter *c);

/** Another block begins: its file may be closed after it. */
void line_counter_begin(struct line_counter *c);

/**
 * @param block   the running block
 * @param offset  in the file's text
 * @return line ends before the offset; UINT64_MAX: the file cannot be read
 */
uint64_t line_counter_find(struct line_counter *c, const struct source_block *block,
                           uint64_t offset);
