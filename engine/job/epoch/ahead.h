/*
 * Filling ahead: while an epoch is prepared and committed, the workers read the first blocks of the
 * next one, if there is a backlog.
 *
 * That epoch has not begun, and nothing of the coordinator changes for it. Its blocks, times and
 * watermarks are a guess. When it begins, as any other, the guess is compared with the truth:
 *
 *        ┌──────────── ahead_join: all is equal, and the epoch keeps the work ◄─┐
 *        ▼                                                                      │
 *      NONE ────────────────────────── ahead_begin ────────────────────────► FILLING
 *        ▲                                                                      │
 *        ├── no task is out ── DISCARDED ◄── ahead_discard ─────────────────────┤
 *        │                         │ ahead_join                                 │ ahead_join:
 *        └── no task is out ── BLOCKING ◄───────────────────────────────────────┘ it differs
 *
 * So a wrong guess, a failed commit or a stop costs only time.
 *
 * Really beginning the next epoch would be harder: after a failed write, sources, watermarks and
 * the clock would have to go back by two epochs. Its stages cannot run ahead either, because they
 * would read state that may never be committed.
 *
 * Nothing is filled ahead:
 *
 *     from Kafka, received input, queues or compressed   they have no preview
 *     files; with max_records_per_batch
 *     in a cluster                                       shards may move, and watermarks come
 *                                                        from other instances
 *     with windows that take corrections                 lateness depends on the commit
 *     with a handler of batch_started                    it precedes the batch's functions
 *     on probation, in a replay, while paused or a       the work would probably be discarded
 *     reload waits, under back-pressure
 *     in tests, at the prompt, in trials                 they read the hosts after each epoch
 *
 * Owner: the coordinator. Workers borrow `of`, the three arrays that it points to, and the blocks'
 * files. The commit's thread does not use struct ahead.
 */
#pragma once

#include "job/epoch/commit.h"
#include "job/epoch/input.h"
#include "pipeline/source/source_preview.h"

#define AHEAD_BLOCKS_MAX 64

enum ahead_state {
    AHEAD_NONE,
    /** All tasks that are out are guessed blocks. Finished tasks stay in the pool. */
    AHEAD_FILLING,
    /** All tasks that are out are guessed blocks, and their results are not wanted. */
    AHEAD_DISCARDED,
    /** As DISCARDED, but the next epoch has begun and must wait for the workers. */
    AHEAD_BLOCKING
};

struct ahead {
    struct commit *commit; /**< borrowed, like `input`; has the job and the pool */
    struct input *input;
    enum ahead_state state;
    struct clock_reading now; /**< FILLING: when the guess was made */

    /* The guess. It lasts until the workers have finished the epoch that has joined. */
    struct host_epoch of;
    int64_t watermarks[LIMIT_STAGES_MAX];
    int64_t earned[LIMIT_STAGES_MAX];
    struct rows_outlet *outlets[GRAPH_OUTPUTS_MAX];     /**< NONE: the commit owns them */
    struct source_preview *previews[LIMIT_SOURCES_MAX]; /**< by source; may be NULL */

    /** FILLING: in the order of their tasks. BLOCKING: the epoch's own, which wait for tasks. */
    struct source_block blocks[AHEAD_BLOCKS_MAX];
    uint32_t block_count;
    uint64_t letter_bytes; /**< the workers' counter of dead letters before these blocks */
    uint64_t blocks_kept;  /**< blocks that epochs have kept since the start; for tests */
};

/** Close what the previous guess has opened. No task may be out. Also call it when the driver
 * closes. */
void ahead_end(struct ahead *a);

/** Whether an epoch that the workers have finished may be followed by work ahead. */
bool ahead_is_possible(const struct ahead *a, const struct epoch *epoch);
/**
 * Post the first blocks of the next epoch, if there are any. Call it after commit_collect, and
 * before the commit goes to another thread.
 * @param next  the next epoch's number, times and seed
 */
void ahead_begin(struct ahead *a, const struct epoch *next, const struct clock_reading *now);

/** Discard the work done ahead. Does nothing unless the state is FILLING. */
void ahead_discard(struct ahead *a);

/** Return when the next epoch counts as begun: at the guess, unless the commit took long. */
struct clock_reading ahead_begins_at(const struct ahead *a, const struct clock_reading *now);
/**
 * Call after commit_begin: the workers continue the epoch's run, begin it, or wait.
 * @return 0, or why a block cannot be read
 */
int ahead_join(struct ahead *a, struct epoch *epoch, struct error *e);

/** Take back the discarded tasks that are done. After the last one the state is NONE.
 *  @param goes_on  false: the job has no further use for the workers
 *  @return 0, or why a worker cannot go on */
int ahead_take_back(struct ahead *a, bool goes_on, struct error *e);
