/*
 * Shared code of the commands that run the past again: a line of progress, signals
 * that end the work in good order, and the report on standard output.
 *
 * @thread the main thread
 */
#pragma once

#include <stdatomic.h>
#include <stdbool.h>

#include "change/fork/comparison.h"

/** From now on SIGINT, SIGTERM and SIGHUP only make the watcher return MILL_ESTOPPED, and a call
 *  that waits fail with EINTR. @param shows_progress  on standard error: a terminal gets a
 *  status line, a file or pipe gets a line now and then (runtime/control/waiting.h) */
struct comparison_watcher comparing_begin(bool shows_progress);
/** @return 0, or MILL_ESTOPPED: a signal has come */
int comparing_check(struct error *e);
/** Return the flag that a signal sets, for the clients of servers. */
atomic_bool *comparing_stop_flag(void);
/** Whether it is time for another line of progress. */
bool comparing_is_due(void);
/** Show the caller's own line of progress, when comparing_is_due. @param text ASCII */
void comparing_show(struct slice text);
/** Append a duration as a line of progress shows it: "40 s", "3 min". */
void comparing_add_time(struct buffer *b, int64_t ms);
/** Print the report. @return as report_write; MILL_EPIPE, MILL_ESTOPPED */
int comparing_print(struct comparison *c, bool is_json, bool has_all, struct error *e);
/** End the program if a signal has come. Call it once the forks and their files are gone. */
void comparing_end(void);
