/*
 * A forwarder: the thread that runs the deliveries of one route, one for each assignment. Nobody
 * waits for it before the instance ends, so a target that hangs holds up no epoch and no rebalance.
 *
 * @thread any, but one at a time; forwarder_status at any time
 */
#pragma once

#include "cluster/forward/delivery.h"

struct forwarder;

struct forwarder *forwarder_create(void);
/** Interrupts the forwarder's current step. */
void forwarder_destroy(struct forwarder *c);

/**
 * Replace the forwarder's delivery. The route and the predecessor are copied; the forwarder has its
 * own status, ring and flag to stop. @param overrides  an array of OVERRIDE_COUNT flags; or NULL
 */
void forwarder_assign(struct forwarder *c, const struct delivery_spec *spec, const bool *overrides);
/** As delivery_finish; it does not wait. */
void forwarder_finish(struct forwarder *c);
/**
 * Wait until the delivery is done or its target is down.
 * @return false: until_us, by clock_elapsed_us, came first
 */
bool forwarder_wait(struct forwarder *c, int64_t until_us);
void forwarder_status(struct forwarder *c, struct delivery_status *status);
/** Return the figures that only the route's kind has. They outlast an assignment. */
const struct figures *forwarder_figures(const struct forwarder *c);
