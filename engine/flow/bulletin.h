/*
 * A bulletin is a table of numbers that the shards of a cluster tell each other. Each shard writes
 * its own column. Rows have names, so that a bulletin outlasts a change of the script.
 *
 *     u16 shards, a bit for each
 *     each row: u64 name; u16 shards whose number differs from the one before; i64 for each of them
 *
 * Pure. Owner: the caller of bulletin_init.
 */
#pragma once

#include "base/bytes.h"
#include "flow/share.h"
#include "flow/window.h"

/** The number of a shard that has not told any. As a time, it holds the watermark. */
#define BULLETIN_BLANK WATERMARK_NONE

struct bulletin {
    const uint64_t *names; /**< by row; borrowed */
    uint32_t row_count;
    int64_t (*rows)[SHARD_COUNT];
};

/** All numbers are blank. */
void bulletin_init(struct bulletin *b, const uint64_t *names, uint32_t row_count);
void bulletin_deinit(struct bulletin *b);
/** Both have the same rows. */
void bulletin_copy(struct bulletin *to, const struct bulletin *from);
bool bulletin_rows_differ(const struct bulletin *a, const struct bulletin *b, uint32_t first,
                          uint32_t end);

void bulletin_set(struct bulletin *b, uint32_t row, uint32_t shards, int64_t number);
/** The same, but larger numbers stay. */
void bulletin_raise(struct bulletin *b, uint32_t row, uint32_t shards, int64_t number);
/** Both are blank if `shards` is 0. */
int64_t bulletin_least(const struct bulletin *b, uint32_t row, uint32_t shards);
int64_t bulletin_most(const struct bulletin *b, uint32_t row, uint32_t shards);

/** Append the columns of some shards. The caller checks `into->failed`. */
void bulletin_encode(const struct bulletin *b, uint32_t shards, struct buffer *into);
/** Take such columns in, without rows that it does not have. @return false: they are damaged */
bool bulletin_apply(struct bulletin *b, struct slice bytes);
