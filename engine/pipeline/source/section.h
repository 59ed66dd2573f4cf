/*
 * The section of a source: what it has read in one batch (source_past.h).
 *
 *     u8 letter of the kind, u64 reading, u32 runs, u32 blocks, run..., block...
 *     run     u64 first partition, u32 count, u8 place
 *     block   u64 order, partition, start, end, limit, bytes, next, sum; u8 flags;
 *             string name, string details
 *
 * Consecutive files mostly have the same place (enum watermark_progress), so partitions are noted
 * in runs.
 *
 * Pure. Owner: one source, or one checker.
 */
#pragma once

#include "base/memory.h"
#include "pipeline/source/source.h"

/** Partitions with consecutive numbers and the same watermark_progress. */
struct partition_run {
    uint64_t first;
    uint32_t count;
    enum watermark_progress place;
};

struct recorded_block {
    /** Its `order` lacks the source. Of its pointers, only `partition_name` is set. */
    struct source_block block;
    uint64_t next; /**< from the reader's source_done, as `sum` is */
    uint64_t sum;
    struct slice details; /**< the kind's own: how the bytes are found and recognized */
    /** For joined blocks: the first block's; `details` are the last block's. */
    struct slice first_details;
    /** No batch has read this very block (source_earlier.h). `next` is how far its partition was
     *  read, and not where its own records end. */
    bool is_earlier;
};

/** All zero: it is empty. */
struct section {
    char letter;
    uint64_t reading; /**< section_reading of its source */
    struct partition_run *runs;
    uint32_t run_count;
    uint32_t run_capacity;
    struct recorded_block *blocks;
    uint32_t block_count;
    uint32_t block_capacity;
    struct arena arena; /**< holds names and details, until the blocks are cleared */
};

void section_deinit(struct section *s);
void section_clear_blocks(struct section *s);

/** A hash of the options that decide where records begin and end. */
uint64_t section_reading(const struct graph_source *graph);

/** Adds a block, and copies its name and details. */
void section_add_block(struct section *s, const struct recorded_block *b);
/** Add a partition after the others. It is a source_partition_fn, with the section as context. */
void section_add_partition(void *section, uint64_t partition, enum watermark_progress place);
/** Changes the place of a partition; also a source_partition_fn. The partitions must have been
 * added in ascending order. */
void section_move_partition(void *section, uint64_t partition, enum watermark_progress place);
void section_each_partition(const struct section *s, source_partition_fn fn, void *context);

/** Joins the blocks that follow each other in a partition. The joined block has exactly the bytes
 * that they have read, and the details of the last block. */
void section_join_blocks(struct section *s);

/** Sorts the blocks by their order, and appends the section. @return 0, MILL_ELIMIT */
int section_encode(struct section *s, struct buffer *into);
/** @param bytes  may be empty  @return 0, MILL_ECORRUPT */
int section_decode(struct section *s, struct slice bytes, struct error *e);
/** Reports a damaged section, such as details that a kind cannot read. @return MILL_ECORRUPT */
int section_fail(struct error *e);
