/*
 * A delivery takes the rows of some shards from a route's topic to its target, for the length of
 * one assignment. It keeps nothing: after any failure it reads the marks, and the topic from there.
 *
 *     read the marks ─► gather messages ─► send a batch for each shard ─► trim the topic
 *           ▲                  ▲───────────────────────┘ │ any failure
 *           └────────────────────────────────────────────┘
 *
 * A shard that fails rests, and the others go on. No failure ends the instance, because its
 * successor would meet the same failure. The topic holds the backlog meanwhile.
 *
 * @thread a forwarder's
 */
#pragma once

#include "cluster/forward/destination.h"

/**
 * The state that outlasts a delivery, for the next delivery to continue from. All zero at first.
 */
struct delivery_status {
    bool overrides[OVERRIDE_COUNT]; /**< given for the target, and not yet applied */
    struct row_load waiting;
    struct row_totals totals;
    int64_t down_since_us; /**< 0: the target works, or has failed only briefly */
    struct error failure;  /**< why the target is down */
    int64_t held_since_us; /**< 0: the target has put off no rows */
    char held_reason[BACKLOG_REASON_BYTES];
    bool hangs;   /**< down because a step does not end; set by the forwarder */
    bool is_done; /**< since delivery_finish, the target has got all that the topic had */
};

struct delivery_spec {
    struct destination_spec destination;
    uint64_t script; /**< as in a row_message */
    bool is_removed; /**< the script does not have the output */
    struct delivery_status *status;
    void (*ring)(void *context); /**< messages have arrived. @thread any */
    void *context;
};

struct delivery;

struct delivery *delivery_create(const struct delivery_spec *spec);
/** @param d  may be NULL */
void delivery_destroy(struct delivery *d);

/**
 * Do the next step, and update the status. May block.
 * @return the time of the next step, by clock_elapsed_us; step earlier if `ring` is called
 */
int64_t delivery_step(struct delivery *d);
/** Send all that the topic has now, without waiting for `roll`, and then rest for good. */
void delivery_finish(struct delivery *d);
