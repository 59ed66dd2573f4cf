/*
 * When an epoch was due, began and was cut. This gives the delays in its report:
 *
 *     scheduling   from when it should have begun to when it did
 *     processing   from when it was due to be cut until its commit; from its start if it was cut
 *                  for another reason
 *
 * It also sets the pace: when the next epoch is cut. A *tail* is the time from cut to commit.
 *
 *     multiples of the interval   │         │         │         │
 *     fast: a short tail           ▒▒▒▒▒▒▒▒▒█▒▒▒▒▒▒▒▒▒█▒▒▒▒▒▒▒▒▒█       ▒ takes input
 *     slow: a long one             ▒▒▒▒▒▒▒▒▒███████▒▒▒▒▒▒▒▒▒▒▒▒▒███████ █ tail: takes no input
 *                                                  └ the multiple in between would leave it less
 *                                                    time than the tail takes
 *
 * An engine that fixes the size of a batch in advance must estimate its own rate, as Spark's PID
 * controller does. Here workers take blocks when they are free, so input flows as fast as it is
 * processed. We only estimate how long an epoch should take input, so that its tail is not most of
 * the work. docs/internals/run.md has more.
 *
 * In a cluster, even a tiny epoch has a long tail, and each shuffle waits for the next cut. So an
 * instance skips no multiple while it keeps up with little input.
 *
 * Pure. Owner: the coordinator.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/clock.h"

struct timing {
    int64_t tail_us; /**< from an epoch's cut to its commit: a moving average; 0 at first */
    int64_t begun_us;
    int64_t cut_us;        /**< 0: not yet */
    int64_t due_us;        /**< of the cut, and so of the next epoch's start; 0: never set */
    int64_t scheduling_us; /**< how much later than due the epoch began */
    int64_t doubted_ms;    /**< a jump of the machine's clock that the pace does not follow */
    int64_t early_ms;      /**< the epoch began this long before its batch time */

    bool is_instance; /**< of a cluster */
    bool is_light;    /**< timing_note_input has found that the instance keeps up easily */

    int64_t wanted_us; /**< since when a command has waited for epochs to end; 0: none waits */
    bool is_short;     /**< timing_hurry or a drain has moved this epoch's cut */
    bool has_rest;     /**< the last epoch that took input was short */

    int64_t clocked_us; /**< when the epoch got its times, before its poll */
    int64_t pace_ms;    /**< the longest time between two epochs, lately */
    int64_t frozen_ms;  /**< for how long the process has stood still, in all */
    bool was_frozen;    /**< it has stood still since the previous epoch began */
};

/**
 * Find out whether the process has stood still, as with SIGSTOP or a paused virtual machine: an
 * epoch then begins much later than usual. The senders may have stood still too.
 * @param elapsed_ms  since the previous epoch began
 */
void timing_watch(struct timing *t, int64_t elapsed_ms, int64_t interval_ms);

/** Whether it has stood still since the epoch got its times, so that they are too old for input. */
bool timing_is_stale(const struct timing *t, const struct clock *clock, int64_t interval_ms);

/** An epoch begins. */
void timing_begin(struct timing *t, const struct clock *clock);
/** The epoch has handed out `bytes` so far. @param has_all  the sources have no more for now */
void timing_note_input(struct timing *t, uint64_t bytes, bool has_all);
/**
 * Decide when to cut the epoch. It takes input until a multiple of the interval, and for at least
 * as long as a tail takes. That minimum is capped at one interval: otherwise a tail that grows with
 * the input would keep doubling. It is much lower after a light epoch.
 * @return when, in elapsed time: less than two intervals from now, or from the end of early_ms
 */
int64_t timing_set_due(struct timing *t, int64_t interval_ms, const struct clock *clock);
/**
 * A command waits for the epoch: cut it soon, unless it is due within a few seconds anyway. A
 * command that needs many epochs gets longer and longer ones, so it cannot cause a flood of them.
 * @return whether due_us has changed
 */
bool timing_hurry(struct timing *t, const struct clock *clock);
/**
 * Return the batch time of an epoch that begins. If each short epoch used up a multiple of the
 * interval, batch time would run ahead for good. So the epoch after a short one only finishes the
 * interval, and comes one second after `last_ms`. If the interval has no second left, an instance
 * takes a millisecond: its batch times are not unique in the cluster anyway.
 * @param usual_ms  the multiple of the interval that the epoch would get
 */
int64_t timing_batch_time(const struct timing *t, int64_t last_ms, int64_t usual_ms,
                          int64_t now_ms);
/** The epoch takes no more input. A replay is cut again, and only the last cut counts. */
void timing_cut(struct timing *t, const struct clock *clock);
/** The epoch is committed. @return its processing time in us */
int64_t timing_end(struct timing *t, const struct clock *clock);
