/*
 * Epochs: the state machine of one micro-batch, and its times.
 *
 *      ┌─────── abandon (a deadline, a full disk) ───────┐
 *      ▼                                                 │
 *   FILLING ──cut──► DRAINING ──blocks done──► STAGES ──► PREPARING ──► COMMITTING ──► DONE
 *   hand out         hand out                  one after   outputs      one synced
 *   blocks           none                      the other                batch
 *
 * The caller reports what happened and asks what to do next. Nothing here knows threads, clocks or
 * disks. docs/internals/epoch.md explains the protocol around it.
 *
 * Times: T(n), the batch time, is a multiple of the interval and strictly increases; C(n), the
 * moment at which the epoch began, never goes back. Both are recorded with the epoch. If the
 * machine's clock jumps, T(n) follows it and C(n) does not: job/epoch/job_clock.h.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

enum epoch_phase {
    EPOCH_FILLING,
    EPOCH_DRAINING,
    EPOCH_STAGES,
    EPOCH_PREPARING,
    EPOCH_COMMITTING,
    EPOCH_DONE
};

enum epoch_step {
    EPOCH_WAIT,      /**< for a block, a task, a timer: nothing to do now */
    EPOCH_HAND_OUT,  /**< give a free worker the next block */
    EPOCH_RUN_STAGE, /**< post the tasks of stage epoch.stage */
    EPOCH_PREPARE,   /**< prepare the outputs */
    EPOCH_COMMIT,    /**< write the batch */
    EPOCH_FINISH     /**< committed: begin the next */
};

/** In the last epoch of a job, outputs must publish the rows that they have kept hidden. */
enum epoch_kind {
    EPOCH_REGULAR,
    EPOCH_END_OF_INPUT, /**< the last epoch: reads the remaining input, may close windows */
    EPOCH_BEFORE_STOP   /**< the last epoch of a job told to stop; windows stay open */
};

enum epoch_run {
    EPOCH_FIRST_RUN,
    EPOCH_REPLAY /**< after an abandoned run: it gets the same input, and the clock does not cut it
                  */
};

struct epoch {
    uint64_t number;     /**< n, from 1 on */
    int64_t time_ms;     /**< T(n) */
    int64_t previous_ms; /**< T(n-1) on the steady scale; at first, an interval before T(n) */
    int64_t clock_ms;    /**< C(n) */
    int64_t shift_ms;    /**< T(n) minus T(n) on the steady scale */
    int64_t machine_ms;  /**< the machine's time at its beginning, for the times of records */
    int64_t lead_ms;     /**< of T(n) over that time; 0 if it is behind, or as recorded.c says */
    int64_t elapsed_ms;  /**< since the previous epoch began, without time in suspension */
    int64_t early_ms;    /**< the cut is this much later than the machine's clock says */
    bool is_time_used;   /**< an epoch before a jump of the clock may have had the same T(n) */
    uint64_t seed;       /**< of math.random */
    enum epoch_kind kind;
    enum epoch_run run;
    enum epoch_phase phase;
    uint32_t stage; /**< EPOCH_STAGES: the stage that runs or is to run */
    uint32_t stage_count;
    uint32_t blocks_out; /**< handed out and not done */
    uint32_t tasks_out;  /**< of the stage, posted and not done */
    bool stage_posted;
    bool posted; /**< preparing or committing has begun */
};

static inline bool epoch_is_last(const struct epoch *e)
{
    return e->kind != EPOCH_REGULAR;
}

/** T(n) for the store's keys: it increases whatever the machine's clock does. */
static inline int64_t epoch_steady_time(const struct epoch *e)
{
    return e->time_ms - e->shift_ms;
}

/** The newest committed epoch, from which the next one follows. */
struct epoch_last {
    uint64_t number;
    int64_t time_ms;
    int64_t clock_ms;
    uint64_t unstored; /**< later epochs that were not stored; they all had the next number */
};

/**
 * Set number, times and seed of the epoch that follows `last`.
 * @param now_ms    the machine's clock, for T(n)
 * @param clock_ms  that time on the steady scale, for C(n); with --once it stands still
 * @param store_id  gives different jobs different seeds
 */
void epoch_follow(struct epoch *e, const struct epoch_last *last, int64_t interval_ms,
                  int64_t now_ms, int64_t clock_ms, uint64_t store_id);

/** Update `last` after an epoch was committed. */
void epoch_note(struct epoch_last *last, const struct epoch *e, bool is_stored);

/**
 * Return T(n): the first multiple of the interval after T(n-1), but not before the clock's time
 * rounded down to the interval.
 */
int64_t epoch_time(int64_t previous_ms, int64_t interval_ms, int64_t clock_ms);

/** Begin to fill. The caller has set number, times, seed, kind, run and stage_count. */
void epoch_begin(struct epoch *e);
/**
 * Return the next step. While the epoch fills, that is EPOCH_HAND_OUT; the caller hands out a block
 * when a worker is free and a block is ready.
 */
enum epoch_step epoch_next(const struct epoch *e);

void epoch_block_handed(struct epoch *e);
void epoch_block_done(struct epoch *e);
/** Hand out no more blocks. Does nothing if the epoch is already cut. */
void epoch_cut(struct epoch *e);
/** End an epoch that handed out nothing and has no work for stages or outputs. */
void epoch_end_early(struct epoch *e);
/** The tasks of the stage were posted. In a cluster, there may be none. */
void epoch_stage_posted(struct epoch *e, uint32_t task_count);
void epoch_task_done(struct epoch *e);
/** Note that preparing or committing has begun (posted) or ended (done). */
void epoch_work_posted(struct epoch *e);
void epoch_work_done(struct epoch *e);

/** True when no worker holds a block or a task. */
bool epoch_is_quiet(const struct epoch *e);
