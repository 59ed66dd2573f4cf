/*
 * Connects a running job with the service of its process (runtime/run/service/service.h): says when
 * the job is ready or stops, reports its progress and its status, and reloads it for SIGHUP.
 *
 * It looks at the runner whenever the event loop is about to sleep, so the runner need not know of
 * the service. The loop first gets there when the listeners are bound and the first epoch may
 * begin.
 *
 *     engine.service_begin(script, reloads), engine.service_end(code, message)
 *
 * @thread the coordinator
 */
#pragma once

#include <lauxlib.h>

#include "runtime/run/runner.h"

struct job_service {
    struct runner *runner;
    uv_prepare_t turn;
    uv_timer_t period;
    uv_async_t hangup;
    bool is_ready;
    bool is_stopping;
    bool is_reloading;  /**< for a signal */
    bool reloads_again; /**< another signal has come since that reload began */
    uint64_t position;  /**< of the driver, at the last turn */
    uint64_t steps;     /**< how often `position` has changed */
};

/** The runner must be open. It closes the handles, so `s` must outlive the runner. */
void job_service_start(struct job_service *s, struct runner *r);
/**
 * Report that the job has ended, even if it was never started. Call it before the runner is closed.
 * @param e  why; its code is 0 if all went well
 */
void job_service_stop(struct job_service *s, const struct runner *r, const struct error *e);

extern const luaL_Reg job_service_functions[];
