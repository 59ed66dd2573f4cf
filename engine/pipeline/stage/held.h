/*
 * Records that wait until the watermark has passed them, for operators in the order of time.
 *
 *     new records ───────────┐             ┌─ before the watermark ─► due: by key, time, position
 *     blocks that have begun ┴─by their time┴─ the others ─► sorted by time ─► blocks
 *
 * The store has the records of a shard in *blocks* of about 4 KiB, each under the time of its first
 * record. So an epoch reads only the blocks that the watermark has reached. A block is written
 * once: it stays as it is until all its records are released, and the shard's note says how far
 * that has come. Only a block that would be read for many more epochs is merged with the new
 * records, which makes blocks that are dense in time.
 *
 * Both sorts spill, so a key may hold more than fits into memory. New records come sorted by key
 * already: if they are all in memory, the due records are not copied, and are sorted only within
 * each key.
 *
 *     block   for each record: time u64, number u64, position if the number's highest bit is set,
 *             key and msgpack, each as a string
 *     note    struct held_note
 *
 * Numbers ascend as records arrive, and order those with equal positions
 * (pipeline/flow/position.h). A shard has a note from its first record until the input ends.
 *
 * @thread the host's worker; functions without a chunk: the coordinator too
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "pipeline/stage/held_store.h"
#include "pipeline/stage/stage_chunk.h"

/** For held_take_time: splits a record that has come through a cluster's topic. */
struct mill_cell held_unpack_time(const struct shuffle_entry *entry, uint64_t otherwise_ms,
                                  uint64_t *time_ms);

/**
 * Returns a record's value, and the event time that it came with (mill_shuffle_timed).
 * @param otherwise_ms the time for a record without a time, which an earlier script or version sent
 *                     through a cluster's topic
 */
static inline struct mill_cell held_take_time(const struct shuffle_entry *entry,
                                              uint64_t otherwise_ms, uint64_t *time_ms)
{
    if (!entry->has_time) {
        return held_unpack_time(entry, otherwise_ms, time_ms);
    }
    *time_ms = entry->time_ms;
    return entry->cell;
}

struct held_release {
    uint64_t until_ms;        /**< records before this time are due */
    uint64_t untimed_ms;      /**< the time of new records that come without a time */
    bool has_times;           /**< new records come with their time */
    bool is_last;             /**< all are due, and the shard's note is removed */
    bool ignores_new;         /**< if the shard has had records before */
    struct mill_shuffle *own; /**< has the stage's marks; it is used up */
    /** Gets the marks and the due records. @param entry  borrowed; its `order` is its time */
    int (*take)(void *context, const struct shuffle_entry *entry, struct error *e);
    void *context;
};

/** Divide the shard's held and new records into those that are due and those that stay.
 *  @return 0, what `take` returned, MILL_ECORRUPT, MILL_ELIMIT, MILL_ENOSPC, MILL_EIO */
int held_release(struct stage_chunk *c, const struct held_release *r, struct error *e);

/** Whether any of the given shards has a note, or cannot be read. @param shards a bit for each */
bool held_has_note(const struct stage_task *t, uint32_t shards);
/** As stage_ops.waits_for_end. */
bool held_waits_for_end(const struct stage_task *t);
/** Whether a shard has a record before a time, or cannot be read. */
bool held_has_due(const struct stage_task *t, uint64_t until_ms);
/**
 * Return the time before which only a shard's first block has records; UINT64_MAX without a later
 * block.
 */
uint64_t held_first_block_end(const struct stage_task *t);
/** As stage_ops.count_held. */
struct stage_held held_count(const struct state_place *at);

/* --- for inspecting or editing a state between two epochs. @thread any --- */

/** @return 0 to go on */
typedef int (*held_record_fn)(void *context, const struct held_record *record, struct error *e);
/** Visit a shard's records, in no order. @return 0, what `fn` gave, MILL_ECORRUPT, MILL_EIO */
int held_each(const struct state_place *at, held_record_fn fn, void *context, struct error *e);

struct held_edit {
    /** Whether the stored records of a key are to be removed. */
    bool (*removes)(const void *context, struct slice key);
    const void *context;
    const struct held_record *added; /**< they get new numbers and positions, in this order */
    uint32_t added_count;
    bool wants_note; /**< the shard counts as having had records */
};

/** @return 0, MILL_ECORRUPT, MILL_EIO */
int held_edit(const struct state_place *at, const struct held_edit *edit, struct error *e);
