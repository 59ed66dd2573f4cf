/*
 * Finds where the records of a block end, without a script. It reads the block with the reader and
 * the decoder that a worker uses (script/block_run.c), so both agree on the borders.
 *
 * Owner: one thread. All zero: it has read nothing.
 */
#pragma once

#include "pipeline/source/reader.h"

struct record_scan {
    struct source_reader *readers;
    struct mill_records *records; /**< NULL until a format needs a decoder */
    bool has_record;              /**< a block so far had one: no header, comment or bad line */
};

void record_scan_deinit(struct record_scan *s);

/**
 * @param block  of a file, with its input. It starts a record. All blocks have the same `graph`
 * @param next   out: where the first record after it begins; its limit if that cannot be found
 * @return 0, or the error of reading
 */
int record_scan_read(struct record_scan *s, const struct source_block *block, uint64_t *next,
                     struct error *e);
