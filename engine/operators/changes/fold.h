/*
 * reduce and aggregate of changing rows. The script gives no inverse, so the rows are kept, in
 * *buckets* by the hash of their ids. A change folds the rows of one bucket again, and the result
 * is the merged values of all buckets. There are about as many buckets as each has rows, so a
 * change costs the square root of the group's size.
 *
 *     the hash of the functions u64, bits of a bucket's number u8, the set as a string (row_set.h),
 *     then for each bucket: enum fold_status u8, and its value as a string
 *
 * A settled row leaves its bucket, and is folded into the *finals*:
 *
 *     their rows u64, the version of their value u32, has failed u8, the value as a string,
 *     then as strings the rows for which a function has failed
 *
 * After such a failure, rows stay in their buckets.
 *
 * @thread the host's worker
 */
#pragma once

#include "operators/changes/row_set.h"
#include "pipeline/stage/stage_chunk.h"

struct fold_finals {
    uint64_t rows;
    uint32_t version;
    bool has_failed;
    struct slice value; /**< empty: no row is folded yet */
    struct slice waiting;
};

/** All zero but the first three fields: empty. */
struct fold {
    struct stage_chunk *c;
    uint64_t hash;    /**< of the script's functions */
    uint32_t version; /**< of their values */
    struct row_writer writer;
    struct buffer values;
    struct buffer set;
    struct fold_finals finals; /**< of the group that runs; the next two have its bytes */
    struct buffer final_value;
    struct buffer waiting;
};

struct fold_group {
    const struct row_place *place;
    struct slice key;
    struct slice state;
    struct slice finals;
    uint64_t rows; /**< after the changes */
};

void fold_deinit(struct fold *f);
/** Apply the changes that have the place's tag, and append the new state and finals. Runs the
 * results that wait in the chunk, if it needs that. */
int fold_change(struct fold *f, const struct fold_group *g, struct change_reader *changes,
                struct buffer *state, struct buffer *finals, struct error *e);

/** Reads the value of the finals, and those of the buckets that have rows. */
struct fold_reader {
    uint64_t hash;
    uint8_t bits;
    struct slice set;
    struct reader values;
    struct fold_finals finals;
    bool has_failed; /**< a function has failed for the finals, or a bucket that was passed */
};

/** @return false: the state is damaged */
bool fold_reader_open(struct fold_reader *r, struct slice state, struct slice finals);
/** @param value  out: msgpack. @return false at the end, or if values.failed is set */
bool fold_reader_next(struct fold_reader *r, struct slice *value);
