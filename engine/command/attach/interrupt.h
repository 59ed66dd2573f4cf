/*
 * Ctrl-C during the prompt's long calls into C: it sets a flag, which the work polls.
 *
 * @thread the main thread; interrupt_check: any
 */
#pragma once

#include <signal.h>

#include "base/error.h"

#define INTERRUPT_WAIT_MS 100 /* the longest wait between two checks */

/** @return the action for interrupt_end */
struct sigaction interrupt_begin(void);
void interrupt_end(const struct sigaction *before);
/** @return 0, or MILL_ESTOPPED with the message "stopped" */
int interrupt_check(struct error *e);
/** Show a line of progress on a terminal, a few times a second. comparing_clear removes it.
 *  @param percent  negative: not known, so the line shows the seconds so far */
void interrupt_show_progress(const char *work, int percent);
