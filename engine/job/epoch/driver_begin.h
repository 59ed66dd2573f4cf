/*
 * Begins an epoch: sets its times, plans its input, decides whether it is needed, and starts its
 * first run. Only the driver's own files include this header; driver.h declares driver_begin.
 */
#pragma once

#include "job/epoch/driver.h"

/** Compare the job's clock with the machine's, and add any jump to driver.news. */
void driver_look_at_clock(struct driver *d);
/** Start the first run of the epoch, or another run after driver_abandon. */
int driver_start_run(struct driver *d, struct error *e);
/** The workers have finished the epoch: let them read ahead for the next epoch, if possible. Its
 *  times are computed on copies of the job's clock and of driver.last. */
void driver_fill_ahead(struct driver *d);
/** Whether the job ends once the existing input is committed. */
bool driver_ends_with_input(const struct driver *d);
/** Whether the batch interval ends this epoch's input. */
bool driver_cuts_by_time(const struct driver *d);
/** Whether an epoch without input still has rows to show, something to store, or windows to close.
 *  @return 1, 0, or an error of the store */
int driver_needs_empty_epoch(const struct driver *d, struct error *e);
/** Returns the time from the previous epoch to this one; 0 if the job was down, frozen or held in
 *  that time, so that silence means nothing. */
int64_t driver_watched_ms(const struct driver *d);
