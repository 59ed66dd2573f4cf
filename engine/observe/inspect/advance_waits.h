/*
 * How an advance moves the job's waits (base/wait_clock.h), and awaits the attempts that follow
 * them: the retries of outputs, the polls of sources, and the refreshes of tables.
 *
 * Before each epoch it waits for running attempts, skips to the epoch's time, and waits for the
 * attempts that are then due. Without the first wait, an attempt could fail just after the skip,
 * and its back-off would miss the advance.
 *
 * Owner: the advance. @thread the coordinator
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

struct runner;

/** All zero when an advance begins. */
struct advance_waits {
    int64_t skipped_ms;
    int64_t awaited_us; /**< real time spent on attempts */
    int64_t looked_us;  /**< when an attempt was last awaited; 0: none is awaited now */
};

/** Move the waits to `ms` after the start of the advance, unless they are there already. */
void advance_waits_skip(struct advance_waits *w, struct runner *r, int64_t ms);

/**
 * As advance_waits_skip, between epochs; attempts must end before the skip and after it.
 * @return false: not done yet. The end of an attempt may not wake the loop, so ask again soon
 */
bool advance_waits_reach(struct advance_waits *w, struct runner *r, int64_t ms);
