/*
 * Acknowledging input. A peer that is told "received" forgets what it has sent, so it gets its
 * receipt only after its lines are in the log, and the log is synced.
 *
 *     receipts_store ──► the log ──► a thread syncs it ──► receipts_give ──► give(peer, tag)
 *
 * The loop never waits for the disk, and one sync covers all requests that came during the last.
 *
 * Owner: a receiver. @thread the loop's
 */
#pragma once

#include <pthread.h>

#include "receive/receiver.h"

struct receipt {
    void *peer;
    uint64_t tag;    /**< the receiver's own */
    uint64_t client; /**< the number that mill.origin() shows */
    uint64_t end;    /**< of its lines in the log; receipts_store sets it */
};

/** All zero: not started. */
struct receipts {
    struct receiver *x;
    void (*give)(const struct receipt *receipt);
    struct receipt *waiting; /**< oldest first */
    uint32_t count;
    uint32_t capacity;
    uint64_t refused_epoch; /**< the last committed one when the log last had no room... */
    uint64_t refused_ms;    /**< ...and the loop's time then */
    pthread_t thread;
    bool is_running;

    pthread_mutex_t lock; /**< over all that follows */
    pthread_cond_t changed;
    bool sync_wanted;
    bool stop_wanted;
    struct error failed;
};

int receipts_start(struct receipts *r, struct receiver *x, void (*give)(const struct receipt *),
                   struct error *e);
/** Sync, give the last receipts, and free all. Does nothing unless it is started. */
void receipts_stop(struct receipts *r);

/** Append whole lines as one record, so that a crash keeps all or none of them.
 *  @return false: nothing was stored, and the peer should try again later */
bool receipts_store(struct receipts *r, struct slice lines, struct receipt receipt);
/** For receiver_ops.update. A refused sender may wait until the job is ready, so the receiver
 * counts as blocked only until the next commit, or for a few seconds. */
void receipts_update(struct receipts *r);
/** Give the receipts that are due: receiver_ops.heard. */
void receipts_give(struct receipts *r);
/** The peer is gone. `give` may call this. */
void receipts_forget(struct receipts *r, const void *peer);
