/*
 * What publishing.c offers to publishing_pace.c and publishing_end.c. No other file includes this
 * header.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#define SECOND_US INT64_C(1000000)
#define HANG_US   (5 * SECOND_US) /* an attempt that takes longer holds up nothing else */

struct lane;
struct publishing;

/** A copy of the fields of a lane that the lane's thread and a commit may change. */
struct lane_view {
    uint64_t batches;
    uint64_t held; /* as lane_held */
    uint64_t first_epoch;
    bool is_full;
    bool is_down;
    bool is_resting;
    bool is_new; /* the lane's target has not answered yet */
    bool is_unloaded;
    bool needs_commit;
    bool has_published; /* since the last commit */
    bool has_caught_up; /* by more than a commit usually takes along, or amid rows that wait */
};

/** Whether there is a job whose publisher is open. */
bool publishing_is_open(const struct publishing *p);

/** @return 0 unless publishing_is_open */
uint32_t publishing_lane_count(const struct publishing *p);
struct lane *publishing_lane(const struct publishing *p, uint32_t index);

/** Takes the publisher's lock. */
struct lane_view publishing_view(const struct publishing *p, const struct lane *l);

/** Returns the thread `number`, or NULL if it runs no round. */
struct publishing_thread *publishing_running(const struct publishing *p, uint32_t number);
/** Whether a round of the thread `number` is running, and has run for at least time_us. */
bool publishing_runs_for(const struct publishing *p, uint32_t number, int64_t time_us);
