/*
 * Carries out a rebuild that no command waits for: that of --watch, SIGHUP or HTTP. The job runs
 * `tidemill reload` with the plan, and goes on meanwhile.
 *
 * @thread the coordinator
 */
#pragma once

#include "change/reload/reload_watcher.h"
#include "runtime/run/runner.h"

/** @param plan  is copied. @param watcher  is copied; it hears nothing if the job ends first */
void rebuild_child_start(struct runner *r, struct slice plan, const struct reload_watcher *watcher);
