/*
 * The input of epochs: how much an epoch plans to read from each source, the blocks that are
 * handed to workers, and the ranges that they have read.
 *
 * A small batch has blocks of the usual size. Smaller blocks would keep more workers busy, but
 * would move the boundaries of chunks. math.random and the order of a union's rows and of dead
 * letters depend on those.
 *
 * Owner: the coordinator.
 */
#pragma once

#include "job/epoch/epoch.h"
#include "job/epoch/job_clock.h"
#include "job/epoch/pool.h"
#include "job/start/job.h"

/** The range that an epoch read from each partition. It is stored with the epoch, so that the epoch
 * can be replayed, or two scripts compared on the same input. All zero: empty. */
struct range_list {
    struct epoch_range *items;
    uint32_t count;
    uint32_t capacity;
};

/** Add the range of a block that was read, in any order. Public for tests. */
void ranges_add(struct range_list *l, uint16_t source, uint64_t partition, uint64_t from,
                uint64_t to);

/** Whether something of a source was read. @param source  its number in the store */
bool ranges_have_input(const struct range_list *l, uint16_t source);

/** Why input_hand_out has returned. */
enum input_state {
    INPUT_IS_OUT,    /**< the workers have enough to do */
    INPUT_IS_FULL,   /**< the epoch has reached its limit of bytes */
    INPUT_IS_THROUGH /**< the sources have nothing now */
};

struct input {
    struct job *job;             /**< borrowed */
    struct source_wakeup wakeup; /**< for the sources, until input_close */
    uint64_t planned_bytes;      /**< of the running epoch */
    uint64_t handed_bytes;       /**< of planned_bytes, handed to workers */
    uint64_t handed_blocks;      /**< handed to workers */
    uint64_t empty_blocks;       /**< of those, the ones of `empty` sources that are not done */
    uint32_t next_source;        /**< the source that gives the next block; round robin */
    struct range_list read;      /**< by partition */
    uint64_t bytes_done; /**< read by workers since the start, also in runs that did not count */
    bool has_end;        /**< the job ends with the input that there is */

    /* Sets of sources, in the running epoch. */
    uint64_t loading;    /**< tables whose first rows the events of joins wait for (lags.h)... */
    uint64_t unfinished; /**< ...those of them that cannot become complete now... */
    uint64_t empty;      /**< ...or only once they are fed */
    uint64_t fed;        /**< have had a record */
    uint64_t resting;    /**< have had what their limits allow in this interval */
    uint64_t dry;        /**< had no block when they were last asked */

    bool was_hurried;                   /**< a backlog has ended the last epoch early */
    int64_t turn_ms[LIMIT_SOURCES_MAX]; /**< by source: the last epoch in which it did not rest */

    /** By source: what is left of its share of batch_bytes. UINT64_MAX: the script limits it. */
    uint64_t room[LIMIT_SOURCES_MAX];
};

/** Tell the sources what the machine's clock has done. @param frozen_ms  as in struct timing */
void input_set_clock(struct input *in, const struct job_clock *clock, int64_t frozen_ms);
/**
 * Look for new input, and plan how much of it belongs to the next epoch.
 * @param must_reach  false: a source that cannot be reached counts as having no new input, and is
 *                    noted in job.unread
 * @return 0, MILL_ENOENT, MILL_EREFUSED (source_poll, plan)
 */
int input_plan(struct input *in, int64_t now_ms, bool must_reach, struct error *e);
/**
 * Return how many bytes a source may plan.
 * @param left what earlier sources have left of batch_bytes
 */
uint64_t input_share(const struct graph *g, uint32_t source, uint64_t left);
/** Reset the counts of what was handed out, when a run of the epoch begins. */
void input_begin(struct input *in);
void input_close(struct input *in);
/**
 * Hand out blocks from the sources, round robin, until every worker has its next block queued.
 * @param bytes_max  of all blocks of the epoch; the last block may exceed it
 * @return INPUT_IS_OUT...; or why a block cannot be read
 */
int input_hand_out(struct input *in, struct pool *pool, struct epoch *epoch, uint64_t bytes_max,
                   struct error *e);
/**
 * Hand out a block in two steps: input_take takes it from a source and counts it as the epoch's,
 * and input_post gives it to the workers.
 * @return as source_ops.next_block
 */
int input_take(struct input *in, uint32_t source, struct epoch *epoch, struct source_block *block,
               struct error *e);
void input_post(struct pool *pool, const struct source_block *block);
/** Set the ranks of a block that a source has made. input_take does that. */
void input_rank(const struct job *job, uint32_t source, struct source_block *block);
/** A worker has read a block. */
void input_block_done(struct input *in, const struct source_block *block,
                      const struct source_done *done);
/** The epoch runs again: the same blocks will be handed out. No worker may hold a block. */
void input_abandon(struct input *in);

/**
 * The epoch is cut: before event time advances, its sources make sure that they know all their
 * partitions.
 * @return false: a source has no answer yet, and will ring its wakeup
 */
bool input_confirm(struct input *in);

/** After the plan: let no source exceed its limits because another one has a backlog. */
void input_keep_rates(struct input *in, int64_t clock_ms);
/** Whether that may happen in the next epoch. */
bool input_may_rest(const struct input *in);
/** Returns what a source has left. */
enum source_progress input_progress(const struct input *in, uint32_t source);
/** Whether a source has input that only the next epoch can take, and no limit of its own. */
bool input_has_backlog(const struct input *in);
/** Whether the plan covers all input that the sources know of. */
bool input_is_drained(const struct input *in);
/** Whether planned input remains that cannot be handed out yet. */
bool input_is_waiting(const struct input *in);
/** Whether a source has found something that must be committed even if nothing was read. */
bool input_wants_commit(const struct input *in);
