/*
 * The clock of waits between attempts: elapsed time, plus what `tidemill advance` has skipped. A
 * wait thus ends when real time and advances together have used it up. Without a manual clock, this
 * is clock_elapsed_us.
 *
 * Use it for a back-off, a pause that a server asks for, or the time until the next poll. Never use
 * it to limit work in progress, or to measure: an hour may pass between any two readings.
 *
 * A process runs at most one job with a manual clock, so it has one wait clock. Code on the event
 * loop waits with receive/wait_timer.h.
 *
 * @thread any
 */
#pragma once

#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>

/** Only differences mean something. */
int64_t wait_clock_us(void);
/** How far the clock is ahead of clock_elapsed_us. */
int64_t wait_clock_skipped_us(void);

/**
 * Limit a back-off to its minimum plus the real time since the last skip. Otherwise the attempts of
 * a long advance would leave the longest back-off to a test that goes on to wait in real time.
 */
uint32_t wait_clock_limit_ms(uint32_t min_ms, uint32_t ms);
/** backoff_ms with jitter and that limit, for attempts that are repeated until one succeeds. */
uint32_t wait_clock_backoff_ms(uint32_t min_ms, uint32_t max_ms, uint32_t attempt);

/**
 * Wait for a condition of condition_init, whose lock is held. It may return early, so call it in a
 * loop. @return false: until_us had come, so it has not waited
 */
bool wait_clock_wait(pthread_cond_t *condition, pthread_mutex_t *lock, int64_t until_us);

/* --- for inspect/advance.h --- */

/** Call this before any thread waits, if the clock will skip. */
void wait_clock_allow_skips(void);
void wait_clock_skip(int64_t us);
