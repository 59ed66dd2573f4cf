/*
 * Sorted runs in a spill file: writing one, and reading one shard of it entry by entry.
 *
 *     struct shuffle_entry from `key_size` on  key  [parsed fields]  [bytes of the value]
 *
 * Native byte order: a spill file does not outlive the process.
 */
#pragma once

#include <stdint.h>

#include "base/bytes.h"
#include "base/error.h"
#include "base/spill.h"
#include "pipeline/flow/shuffle_lane.h"

/** A sorted run: the entries that one spill wrote. */
struct shuffle_run {
    uint64_t shard_offset[SHARD_COUNT + 1]; /**< in the spill file; the last is the end */
};

/**
 * Sort the lanes of all shards, and append them to a spill file.
 * @param run  out: where the entries are in the file
 * @return 0, MILL_ENOSPC, MILL_EIO
 */
int run_file_write(struct spill *spill, const struct shuffle_lane lanes[SHARD_COUNT],
                   struct shuffle_run *run, struct error *e);

struct run_reader {
    const struct spill *spill;
    uint64_t offset; /**< of the next byte to read from the file */
    uint64_t end;
    struct buffer window; /**< bytes read ahead */
    size_t at;            /**< of the next entry in the window */
};

void run_reader_init(struct run_reader *r, const struct spill *spill, uint64_t from, uint64_t end);
void run_reader_deinit(struct run_reader *r);
/** @param entry  out: its key and bytes are borrowed until the next call
 *  @return 1, 0 at the end, or MILL_EIO */
int run_reader_next(struct run_reader *r, struct shuffle_entry *entry, struct error *e);
