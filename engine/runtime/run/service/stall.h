/*
 * Decides whether work hangs. The caller looks at the work now and then, and says what has happened
 * since the last look. Work hangs if it is due, and has made no step
 *
 *     for the limit, while the process has hardly used a processor: it is blocked; or
 *     for STALL_BUSY_FACTOR times the limit: it goes round in circles.
 *
 * The second limit is longer because one step, such as a large sort or commit, may take minutes.
 *
 * Of the time between two looks at most two periods count. So a machine that was suspended, or a
 * process that was stopped, does not seem to hang when it wakes up.
 *
 * Processor time is that of the whole process, so a commit that waits for compactions counts as
 * busy. A busy receiver can also hide a blocked commit, until the second limit.
 *
 * Pure: no clock and no thread.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#define STALL_BUSY_FACTOR 10
/** A process is busy from this share of one processor on. Threads that only poll use less. */
#define STALL_BUSY_PERCENT 2

struct stall_look {
    int64_t passed_us; /**< since the last look */
    int64_t used_us;   /**< the processor time of the process during passed_us */
    int64_t period_us; /**< what passed_us should be */
    int64_t limit_us;
    bool is_due;    /**< false: there is no work, or the work waits for somebody else */
    uint64_t steps; /**< any number that changes with each step */
};

/** All zero at first. */
struct stall {
    uint64_t steps;
    int64_t still_us;   /**< since the last step */
    int64_t blocked_us; /**< since the last step, or since the process was last busy */
    bool hangs;         /**< until the next step */
};

static inline bool stall_is_busy(const struct stall_look *look)
{
    return look->used_us > 0 && look->used_us * 100 >= look->passed_us * STALL_BUSY_PERCENT;
}

void stall_look(struct stall *s, const struct stall_look *look);
