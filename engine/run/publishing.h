/*
 * Publishing while epochs run: one manifest after the other on a thread of libuv's pool.
 *
 * A function of for_each_batch that fails is called again, three times, with growing waits; then
 * the job fails, and the batch stays in the outbox. A full disk is waited for, and so is a remote
 * target that is down. The same thread connects to remote targets, and renews their marks.
 *
 * Once another script has taken over, the job does not fail: its rows wait for the next script, and
 * the function is called again once a minute.
 *
 * Owner: the coordinator.
 */
#pragma once

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <uv.h>

#include "base/error.h"
#include "start/job.h"

struct publishing {
    struct job *job; /**< borrowed */
    void *context;
    void (*published)(void *context); /**< something has gone out, or will be tried again */
    void (*failed)(void *context, const struct error *e); /**< it will not be tried again */
    uv_loop_t *loop;
    uv_timer_t timer;       /**< a failure: try again */
    uv_timer_t renewal;     /**< the mark of a remote target is due */
    bool is_running;        /**< on the other thread */
    bool is_connecting;     /**< ...and it connects to remote targets */
    atomic_bool must_pause; /**< set: it calls `published` after one manifest, and then goes on */
    bool is_over;           /**< set: nothing is begun any more; what runs ends by itself */
    bool is_held;           /**< no rows go out: the script is on probation */
    bool is_patient;        /**< failures do not end the job */
    uint32_t failures;      /**< in a row, of the oldest manifest */
    uint32_t down_waits;    /**< in a row, for a target that is down */
    struct error error;     /**< of the work */
};

/** Set up one whose job, callbacks and loop are set. Call publishing_start when the job is open. */
void publishing_init(struct publishing *p);
/** Begin to publish when something waits and nothing runs. */
void publishing_start(struct publishing *p);
/** A remote target has not accepted the script yet, so no epoch may begin. publishing_start
 * connects. */
bool publishing_is_connecting(const struct publishing *p);
/** ...and it was down at the last attempt; the next one has not begun. */
bool publishing_cannot_connect(const struct publishing *p);
/** Publish what another script has from now on. Nothing is being published.
 *  @param is_held  begin when this is called again */
void publishing_follow(struct publishing *p, struct job *job, bool is_held);
/** Epochs from the oldest one that waits up to this one; 0: none waits. */
uint64_t publishing_behind(struct publishing *p, uint64_t last_epoch);
/** Write the marks, so that the next start publishes nothing twice (a clean stop). */
int publishing_sync(struct publishing *p, struct error *e);
