/*
 * The input of epochs: what an epoch plans to read of each source, the blocks that workers get of
 * it, and what they have read.
 *
 * Owner: the coordinator.
 */
#pragma once

#include "epoch/epoch.h"
#include "epoch/pool.h"
#include "start/job.h"

/** What an epoch read: for each partition from where to where. Kept with the epoch, so that it can
 * be run again later, and two scripts compared on the same past. All zero: nothing. */
struct range_list {
    struct epoch_range *items;
    uint32_t count;
    uint32_t capacity;
};

/** A block was read; blocks of a partition come in any order. Open to tests. */
void ranges_add(struct range_list *l, uint16_t source, uint64_t partition, uint64_t from,
                uint64_t to);

/** What handing out has come to. */
enum input_state {
    INPUT_IS_OUT,    /**< the workers have enough to do */
    INPUT_IS_FULL,   /**< the epoch has its bytes */
    INPUT_IS_THROUGH /**< the sources have nothing now */
};

struct input {
    struct job *job;             /**< borrowed */
    struct source_wakeup wakeup; /**< for the sources, until input_close */
    uint64_t planned_bytes;      /**< of the running epoch */
    uint64_t handed_bytes;       /**< of them: workers have got them... */
    uint64_t handed_blocks;      /**< ...in so many blocks */
    uint32_t next_source;        /**< whose turn it is to give a block */
    struct range_list read;      /**< by partition */
    uint64_t bytes_done; /**< read by workers since the start, also in runs that did not count */
};

/**
 * Look for new input, and plan what of it belongs to the next epoch.
 * @param must_reach  false: a source that cannot be asked counts as one without new input, and
 *                    job.unread says so
 * @return 0, MILL_ENOENT, MILL_EREFUSED (source_poll, plan)
 */
int input_plan(struct input *in, int64_t now_ms, bool must_reach, struct error *e);
/** A run of the epoch begins: nothing was handed out. */
void input_begin(struct input *in);
void input_close(struct input *in);
/**
 * Give the workers blocks of the sources in turn, until none of them has to wait for the next one.
 * @param bytes_max  of all blocks of the epoch; the last one may pass it
 * @return INPUT_IS_OUT...; or why a block cannot be read
 */
int input_hand_out(struct input *in, struct pool *pool, struct epoch *epoch, uint64_t bytes_max,
                   struct error *e);
/** A worker has read a block. */
void input_block_done(struct input *in, const struct source_block *block,
                      const struct source_done *done);
/** The epoch runs again: the same blocks will be handed out. No worker holds one. */
void input_abandon(struct input *in);

/** The plan takes all that the sources know of. */
bool input_is_drained(const struct input *in);
/** Nothing can be handed out now, but the plan is not through. */
bool input_is_waiting(const struct input *in);
/** What the sources found must be committed even if nothing was read. */
bool input_wants_commit(const struct input *in);
