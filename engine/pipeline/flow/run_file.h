/*
 * Sorted runs in a spill file: writing one, and reading one shard of it entry by entry.
 *
 *     struct shuffle_entry from `key_size` on  key  [bytes of the value]
 *
 * Native byte order: a spill file does not outlive the process.
 */
#pragma once

#include <stdint.h>

#include "base/bytes.h"
#include "base/error.h"
#include "base/ffi.h"
#include "base/hash.h"
#include "base/limits.h"
#include "base/spill.h"
#include "pipeline/data/numbers.h"
#include "pipeline/flow/position.h"

/** A record, or a value of a table, on its way to a stage. */
struct shuffle_entry {
    const char *key;                /**< encoded; in the arena or in a table */
    uint32_t key_size;              /**< bytes */
    uint16_t key_group;             /**< of KEY_GROUP_COUNT */
    uint16_t input;                 /**< of the stage, from 0 */
    uint64_t order;                 /**< position of the block it came from */
    uint64_t origin;                /**< place in the block: a record's offset, or its number */
    struct mill_cell cell;          /**< NUMBER (len: values in it), STRING, PACKED or RECORD */
    struct input_position position; /**< of a record; sorts before `origin` */
};

/** Returns an entry with a key, which it borrows, and that key's group. The rest is zero. */
static inline struct shuffle_entry shuffle_entry_of(struct slice key)
{
    return (struct shuffle_entry){.key = key.data,
                                  .key_size = (uint32_t)key.size,
                                  .key_group = key_group_of(hash_key(key.data, key.size))};
}

/**
 * Prefetches the entries that come some steps later. Key order is not memory order, so each entry
 * would otherwise wait for several cache lines.
 * @param sorted, left  the remaining indexes, and their count
 */
static inline void shuffle_entries_prefetch(const struct shuffle_entry *entries,
                                            const uint32_t *sorted, uint32_t left)
{
    enum { AHEAD = 8, FAR = 2 * AHEAD, LINE = 64, LINES_MAX = 6 };
    if (left <= FAR) {
        return;
    }
    const struct shuffle_entry *next = &entries[sorted[AHEAD]];
    uint32_t size = kind_is_number(next->cell.kind) ? 0 : next->cell.len;
    const char *far = (const char *)&entries[sorted[FAR]];
    /* Nothing here is aligned, so the last byte may be in one more line. */
    __builtin_prefetch(far);
    __builtin_prefetch(far + sizeof *entries - 1);
    __builtin_prefetch(next->key);
    __builtin_prefetch(next->key + next->key_size - 1);
    for (uint32_t at = 0; at < size && at < LINES_MAX * LINE; at += LINE) {
        __builtin_prefetch(next->cell.ptr + at);
    }
    if (size > 0) {
        __builtin_prefetch(next->cell.ptr + size - 1);
    }
}

/** A sorted run: the entries that one spill wrote. */
struct shuffle_run {
    uint64_t shard_offset[SHARD_COUNT + 1]; /**< in the spill file; the last is the end */
};

/**
 * Append sorted entries to a spill file.
 * @param sorted       indexes of entries, in order
 * @param shard_start  in sorted[]: where each shard begins; the last is the end
 * @param run          out: where the entries are in the file
 * @return 0, MILL_ENOSPC, MILL_EIO
 */
int run_file_write(struct spill *spill, const struct shuffle_entry *entries, const uint32_t *sorted,
                   const uint32_t *shard_start, struct shuffle_run *run, struct error *e);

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
