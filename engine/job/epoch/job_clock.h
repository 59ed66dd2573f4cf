/*
 * The job's clock: the times of epochs, and what becomes of a jump of the machine's clock.
 *
 * The store has deadlines, and batches by their time, so those times can neither go back nor leap
 * ahead. What scripts and outputs see must follow the machine's clock. So each time has two scales:
 *
 *     steady: for the store               the machine's: for scripts and outputs
 *     C(n), for timeouts                  + offset_ms   the machine's clock
 *     for windows over batches            + shift_ms    T(n), the batch time
 *
 * The two are equal until the clock jumps. A jump shows against the time since the machine booted,
 * which nobody can set:
 *
 *                     a jump                        it has lasted JOB_CLOCK_DOUBT_MS
 *     in step ───────────────────────► doubted ─────────────────────────────────► in step,
 *             ◄── it is taken back ──  the job goes by the time since the boot    new offsets
 *
 * A start follows a jump at once. After a boot, or on another machine, only the machine's clock
 * can tell how long the job was down; if it shows a time before the last epoch, no time has passed.
 *
 * In a cluster, deadlines move between machines. So each shard has a steady scale of its own.
 *
 * A jump changes only the offsets, so no key is rewritten. It is doubted first, because a job that
 * uses mill.now() as event time could not move its watermark back. CLOCK_BOOTTIME is the reference
 * because NTP slews it like the machine's clock, and both advance during a suspend.
 *
 * Pure. Owner: the coordinator. job/epoch/stored_clock.h stores it.
 */
#pragma once

#include "base/clock.h"
#include "job/epoch/epoch.h"
#include "pipeline/flow/share.h"

/** A smaller step of the machine's clock does not count as a jump. */
#define JOB_CLOCK_JUMP_MS  1000
#define JOB_CLOCK_DOUBT_MS 10000
#define JOB_CLOCK_SPANS    4

/** Batch times that epochs have had, both ends included. */
struct job_clock_span {
    int64_t from_ms;
    int64_t to_ms; /**< 0: the span is empty */
};

/** The fields of the clock that outlast a run. They change only with a boot or a jump. */
struct job_clock_kept {
    int64_t offset_ms;
    int64_t shift_ms;                             /**< a multiple of the interval */
    uint64_t boot_id;                             /**< 0: not known */
    int64_t booted_ms;                            /**< when that boot was, by the machine's clock */
    int64_t first_ms;                             /**< the first batch time since the last jump */
    struct job_clock_span spans[JOB_CLOCK_SPANS]; /**< before that jump */
};

struct job_clock_shard {
    int64_t ahead_ms; /**< the shard's steady scale minus the job's */
    bool is_known;    /**< the instance has owned the shard in this run */
};

struct job_clock {
    struct job_clock_kept kept;
    bool is_kept;    /**< false: the data directory is new, or of a version that kept nothing */
    bool is_running; /**< the job has looked at the clock in this run */
    struct job_clock_shard shards[SHARD_COUNT];
    uint64_t jumps; /**< in this run */

    int64_t now_ms;           /**< the machine's time that the job goes by, at the last look */
    int64_t booted_ms;        /**< when the machine booted, by that time */
    int64_t doubted_ms;       /**< the size of a jump that is doubted; or 0 */
    int64_t doubted_since_ms; /**< as time since the boot */
    int64_t early_ms;         /**< after a small jump back, the next epoch begins this much early */
    int64_t awake_ms;         /**< of the last look */
    int64_t begun_ms;         /**< awake_ms when the last epoch began */
    int64_t once_ms;          /**< --once: C(n), which stands still; 0 at first */
};

/** How a job goes through time. */
struct job_clock_pace {
    int64_t interval_ms;
    int64_t slides_ms; /**< a common multiple of the slides of windows over batches; or 0 */
    int64_t step_ms;   /**< the shortest slide that is longer than the interval; or 0 */
    bool once;
    bool is_virtual;  /**< each epoch comes one interval after the last one */
    int64_t after_ms; /**< with is_virtual: and after this time */
    uint64_t seed;    /**< for epoch_follow */
};

/** What a look at the machine's clock has shown. A negative jump goes back in time. */
struct job_clock_news {
    int64_t jump_ms;     /**< a jump that was not known; or 0 */
    bool is_at_start;    /**< the jump happened before this run */
    int64_t followed_ms; /**< a jump that the batch time follows from here on; or 0 */
};

/** Look at the machine's clock, between epochs. Sets c->now_ms.
 *  @param last  its batch time moves with a jump that is followed */
struct job_clock_news job_clock_look(struct job_clock *c, const struct clock_reading *now,
                                     int64_t interval_ms, struct epoch_last *last);

/** Set the number, times and seed of the epoch after `last`. The job has looked at the machine's
 *  clock just before, unless its clock is virtual. */
void job_clock_begin(struct job_clock *c, const struct job_clock_pace *pace,
                     const struct epoch_last *last, struct epoch *next);

/** Add a window over batches to a pace that has its interval. */
void job_clock_add_slide(struct job_clock_pace *pace, int64_t slide_ms);

/** The times at which a shard's last owner left it. All zero: no owner has changed the shard. */
struct job_clock_handover {
    struct epoch_last epoch; /**< of the last change, with C(n) on the shard's steady scale */
    int64_t offset_ms;       /**< from that scale to the owner's clock */
};

/**
 * Go on with a shard's steady scale, and raise the number of the last epoch to the shard's, and its
 * batch time unless that comes from a wrong clock. The job has looked at the clock just before.
 * @return how far the last owner's clock was ahead of this machine's; 0: by less than a jump
 */
int64_t job_clock_take_shard(struct job_clock *c, uint32_t shard,
                             const struct job_clock_handover *from, int64_t interval_ms,
                             struct epoch_last *last);
