/*
 * A courier: the thread that runs the deliveries of one route, one for each assignment. Nobody
 * waits for it before the instance ends, so a target that hangs holds up no epoch and no rebalance.
 *
 * @thread any, but one at a time; courier_status at any time
 */
#pragma once

#include "cluster/courier/delivery.h"

struct courier;

struct courier *courier_create(void);
/** Interrupts what it does. */
void courier_destroy(struct courier *c);

/** Replace its delivery. The route and the heritage are copied; the courier has its own status,
 *  ring and flag to stop. @param overrides  OVERRIDE_COUNT of them; or NULL */
void courier_assign(struct courier *c, const struct delivery_spec *spec, const bool *overrides);
/** As delivery_finish; it does not wait. */
void courier_finish(struct courier *c);
/** Wait until it is done or down. @return false: this time of clock_elapsed_us came first */
bool courier_wait(struct courier *c, int64_t until_us);
void courier_status(struct courier *c, struct delivery_status *status);
