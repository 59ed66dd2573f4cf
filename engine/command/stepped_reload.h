/*
 * A reload (change/reload/reload.h) of a job that runs epoch by epoch, for golden cases. What the
 * reload says goes to the log.
 *
 * @thread the coordinator
 */
#pragma once

#include "runtime/run/runner.h"

/** Begins as zeros, and must live until the runner is closed. */
struct stepped_reload {
    struct error refusal; /**< code 0: none */
};

/**
 * Load, compare and try a script, between two steps.
 * @return 0: the script takes over in the next step; or the code of x->refusal
 */
int stepped_reload_begin(struct stepped_reload *x, struct runner *r, struct slice request);
/**
 * As runner_step. If a new script fails in this epoch, the previous script runs the epoch, and
 * x->refusal says why.
 */
int stepped_reload_step(struct stepped_reload *x, struct runner *r, struct error *e);
