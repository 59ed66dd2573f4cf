/*
 * Runs the loop of a runner until the job ends, and closes its parts. run/runner.h has the
 * contracts.
 */
#include "run/runner.h"

#define TICK_MS 250

static void on_tick(uv_timer_t *timer)
{
    struct runner *r = timer->data;
    r->options.on_tick(r->options.context);
}

/* Committing and publishing use the workers' rows and the store: let them end. A function of
 * for_each_batch that runs is stopped; its batch comes again at the next start. Then nothing writes
 * to the store but the caller. */
static void end_background_work(struct runner *r)
{
    if (r->publishing.is_running) {
        watchdog_hurry(&r->now->job.functions.watch);
        ending_limit_publishing(&r->ending);
    }
    cluster_stop(r->cluster);
    while (driver_is_in_background(&r->now->driver) || r->publishing.is_running) {
        uv_run(&r->loop.uv, UV_RUN_ONCE);
    }
    if (r->now->driver.pool.workers != NULL) {
        while (pool_stop(&r->now->driver.pool)) {
            uv_run(&r->loop.uv, UV_RUN_ONCE); /* a second signal is heard */
        }
        pool_close(&r->now->driver.pool);
    }
}

int runner_run(struct runner *r, struct error *e)
{
    loop_hear_signals(&r->loop);
    if (r->options.methods != NULL) {
        struct control_options control = {&r->loop.uv, r->options.methods, r,
                                          LIMIT_CONTROL_WAIT_MS};
        r->control = control_server_create(r->data.path, &control);
    }
    if (r->options.on_tick != NULL) {
        uv_timer_start(&r->tick_timer, on_tick, TICK_MS, TICK_MS);
    }
    publishing_start(&r->publishing);
    if (events_prepare(&r->now->events, e) != 0 || receivers_start(&r->receivers, e) != 0) {
        return e->code;
    }
    runner_begin_next(r);
    if (r->ending.end == RUNNER_RUNS) {
        uv_run(&r->loop.uv, UV_RUN_DEFAULT);
    }
    end_background_work(r);
    return ending_finish(&r->ending, e);
}

int runner_step(struct runner *r, struct error *e)
{
    r->is_stepping = true;
    runner_begin_next(r);
    if (r->ending.end == RUNNER_RUNS) {
        uv_run(&r->loop.uv, UV_RUN_DEFAULT);
    }
    if (r->ending.end == RUNNER_FAILED) {
        *e = r->ending.error;
        return e->code;
    }
    return 0;
}

void runner_close(struct runner *r)
{
    struct error ended;
    error_set(&ended, MILL_ESTOPPED, "the job has ended");
    if (r->ending.end == RUNNER_RUNS) {
        r->ending.end = RUNNER_STOPPED;
        r->publishing.is_over = true;
    }
    trials_stop(&r->trials);
    end_background_work(r);
    receivers_stop(&r->receivers); /* before their sources go, with any script */
    handover_close(&r->handover, &ended);
    agreement_close(r->agreement);
    control_server_stop(r->control);
    driver_close(&r->now->driver); /* before the loop, which workers wake when they end a task */
    cluster_leave(r->cluster);
    loop_close(&r->loop);
    control_server_destroy(r->control);
    receivers_close(&r->receivers);
    script_run_close(r->now);
    memory_free(r->now);
    r->now = NULL;
    cluster_close(r->cluster);
    recent_records_deinit(&r->latest);
    pthread_mutex_destroy(&r->trials.lock);
    data_folder_close(&r->data);
}
