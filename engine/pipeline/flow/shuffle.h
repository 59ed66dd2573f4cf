/*
 * Shuffled records: one worker's portion of one stage's input.
 *
 * While the epoch fills, each record is appended to the lane of its shard (shuffle_lane.h). The
 * values of the worker's table follow at the end. Lanes that exceed the budget are sorted and
 * written to a spill file as a *run*. merge.h reads all workers' lanes and runs of a shard as one
 * sequence, sorted by key group, key, input, order, position and origin.
 *
 * `input` is the stage's input by which the record came. `order` is the position of the block (or
 * shard) that it came from, and `origin` its place there. A record that a stage has passed on keeps
 * its `order` and its position (position.h). Equal entries stay in the order in which they were
 * appended.
 *
 * For windows, the keys are pane, key group and key, so a shard is in order of time. For sessions,
 * `order` is the time of the first record, and `origin` that of the last; running() with a ttl uses
 * `origin` in the same way.
 *
 * Owner: one worker while it appends. After that, all workers may read it.
 */
#pragma once

#include <stdint.h>

#include "base/bytes.h"
#include "base/error.h"
#include "base/ffi.h"
#include "base/limits.h"
#include "base/memory.h"
#include "base/spill.h"
#include "pipeline/flow/packed_run.h"
#include "pipeline/flow/run_file.h"
#include "pipeline/flow/settings.h"
#include "pipeline/flow/spread.h"
#include "pipeline/state/table.h"

/**
 * The key for SPREAD_PARTITIONS and SPREAD_EVENLY: u8 source or stage, as in an order; u64
 * partition.
 */
#define SHUFFLE_PARTITION_KEY_BYTES 9

/** The place of a value of list(), which also sorts them: its time, and mill_place. */
#define ELEMENT_PLACE_BYTES 32

/** A shuffle with a common budget has its bytes_max divided by this as a reserve. */
#define SHUFFLE_RESERVE_DIVISOR 8

/** How the number of a record in its chunk becomes an origin. */
struct shuffle_origin {
    const struct mill_slice *lines; /**< of a chunk of lines, else NULL */
    const struct mill_word *words;  /**< of a chunk of words, else NULL */
    const char *text;               /**< that the lines or words are in */
    uint64_t
        base; /**< offset of the text in the block; without text, the number of records before */
    const struct carried *carried; /**< by group, if a stage passes records on; else NULL */
    struct input_position first;   /**< of the block or shard; its offset is the first `base` */
};

/** A segment that ends at a shuffle. */
struct shuffle_feeder {
    uint32_t branch;   /**< from 1, if several segments feed the same input; else 0 */
    uint32_t repeats;  /**< records that the last one's origin has given before it */
    uint64_t previous; /**< that origin + 1; 0 when a block or shard begins */
};

struct mill_shuffle {
    struct shuffle_lane lanes[SHARD_COUNT];
    uint32_t count;               /**< of the entries in all lanes */
    size_t bytes;                 /**< of their rows, and for sorting them */
    uint64_t order;               /**< of the block that runs; the host sets it */
    uint64_t epoch;               /**< in the places of records; the host sets it */
    uint16_t input;               /**< that the running segment feeds; segment.c sets it */
    struct shuffle_origin origin; /**< of the chunk that runs; the host sets it */
    struct shuffle_feeder
        *feeder;         /**< that runs; segment.c sets it. NULL: records get no position */
    bool has_event_time; /**< ties go by position; else all records go by arrival */
    bool is_in_cluster;
    bool has_elements;       /**< keys are those of elements: state/table.h */
    enum spread spread;      /**< unless it has elements */
    uint32_t part_count;     /**< of SPREAD_EVENLY */
    uint64_t next_partition; /**< for SPREAD_EVENLY: the next partition, modulo part_count */
    uint64_t partition;      /**< of the running block; the host sets it */
    size_t bytes_max;        /**< in memory; then a run is written */
    /** What a worker's shuffles have left of their common budget; borrowed, or NULL. With it, a run
     * is written when no room is left, unless the shuffle has only its reserve. */
    int64_t *common_room;
    const char *spill_folder; /**< borrowed */
    struct spill spill;
    struct shuffle_run *runs;
    uint32_t run_count;
    struct packed_run *packed; /**< runs of a cluster's instances, in the order of their arrival */
    uint32_t packed_count;
    uint32_t packed_capacity;
    struct error error; /**< of the first write that failed, until shuffle_clear */
};

void shuffle_init(struct mill_shuffle *s, const char *spill_folder, size_t bytes_max);
/** Sets how the records of a stage are divided among its shards. The default is by key. */
void shuffle_set_spread(struct mill_shuffle *s, enum spread spread, const struct settings *stage);
void shuffle_deinit(struct mill_shuffle *s);

/**
 * Append a record; key and value are copied.
 * @param index  of the record in its chunk
 * @return 0, MILL_ELIMIT if the value is larger than a record may be (nothing changed), or the code
 *         of a failed write (also in s->error; the epoch cannot go on)
 */
int shuffle_add(struct mill_shuffle *s, struct slice key, const struct mill_cell *cell,
                uint32_t index);

/** Give an entry the order, position and origin of a record of the running chunk. Call it once for
 * each record that is added, as shuffle_add does. */
void shuffle_locate(struct mill_shuffle *s, uint32_t index, struct shuffle_entry *entry);

/** Returns the position that shuffle_locate would give, for a record that goes to no shuffle. */
struct input_position shuffle_position(const struct shuffle_origin *o, struct shuffle_feeder *f,
                                       uint64_t order, uint32_t index);

/** Append an entry as it is, with its group, input, order and origin; key and value are copied.
 * Fails like shuffle_add. */
int shuffle_add_entry(struct mill_shuffle *s, const struct shuffle_entry *given);

/** The same for a stage's own shuffle: a failure also sets `e` to the shuffle's error. */
static inline int shuffle_put(struct mill_shuffle *s, const struct shuffle_entry *given,
                              struct error *e)
{
    int rc = shuffle_add_entry(s, given);
    if (rc != 0) {
        *e = s->error;
    }
    return rc;
}

/** Append the touched keys of a sealed table. Long values are not copied, so the table stays as it
 * is until shuffle_clear or shuffle_spill. */
void shuffle_add_table(struct mill_shuffle *s, const struct table *t);

/** Append a run that is sorted already. Its bytes are borrowed until shuffle_clear. */
void shuffle_add_packed(struct mill_shuffle *s, struct packed_run run);

/** Writes the entries in memory as a run, and drops them. @return 0, or a failed write's code */
int shuffle_spill(struct mill_shuffle *s);

/** Drops all entries and runs, to begin an epoch. */
void shuffle_clear(struct mill_shuffle *s);
