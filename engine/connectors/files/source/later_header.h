/*
 * Files that name their fields again further on: CSV files that were joined, or the logs of IIS. A
 * block needs the last such header before it. All workers share what is known of each file, so that
 * no text is searched twice. That knowledge is not stored: after a start, a file that was begun is
 * searched once up to its position.
 *
 * Owner: one worker. @thread owner only
 */
#pragma once

#include <stdatomic.h>

#include "base/bytes.h"
#include "base/error.h"
#include "pipeline/format/decoder.h"
#include "pipeline/source/source.h"

struct later_headers; /* opaque */

/** @param is_unwanted  borrowed; not 0: a search ends. NULL: never */
struct later_headers *later_headers_create(const atomic_int *is_unwanted);
/** Does nothing for NULL. */
void later_headers_destroy(struct later_headers *h);

/**
 * The last later header that begins before a block.
 * @param d     has got the file's beginning
 * @param line  out: without its line end; empty if no such header exists. Valid until the
 *              next call
 * @return 0, MILL_EIO, MILL_ESTOPPED. A file that became shorter is no error here, but one for the
 *         reader of the block
 */
int later_header_find(struct later_headers *h, const struct source_block *block, struct decoder *d,
                      struct slice *line, struct error *e) __attribute__((warn_unused_result));

/** Notes that what later_header_find has found for a block still counts at the offset `next`. */
void later_header_keep(struct later_headers *h, const struct source_block *block, uint64_t next);

/** Another block begins. Call it before the block's first later_header_read. */
void later_header_begin(struct later_headers *h);
/** Other text that a block needs of its file, as source_reader_ops.text_at gives it. */
int later_header_read(struct later_headers *h, const struct source_block *block, uint64_t offset,
                      size_t size, struct slice *text, struct error *e);
