/* Opens a runner, runs its event loop, and closes everything in order. */
#include "base/clock.h"
#include "base/memory.h"
#include "job/past/past.h"
#include "job/past/repaired.h"
#include "job/start/data_open.h"
#include "runtime/run/recent_file.h"
#include "runtime/run/runner_callbacks.h"
#include "runtime/run/runner_internal.h"

/* --- opening --- */

static struct job_script find_running_script(void *context)
{
    const struct runner *r = context;
    return job_script_of(&r->now->job);
}

static bool next_copy(void *context, const char *name, struct receiver_copy *copy)
{
    const struct job *job = &((struct runner *)context)->now->job;
    const struct graph *g = job->graph;
    uint32_t first = copy->stage == NULL ? 0 : (uint32_t)(copy->stage - g->stages) + 1;
    for (uint32_t i = first; i < g->stage_count; i++) {
        const char *copied = settings_text(&g->stages[i].settings, "copy_of");
        if (copied != NULL && strcmp(copied, name) == 0) {
            const struct identity *state = identity_find(&job->identities, IDENTITY_STATE, i);
            *copy = (struct receiver_copy){&g->stages[i], state->is_new ? NULL : job->data->store,
                                           state->number};
            return true;
        }
    }
    return false;
}

static void open_receivers(struct runner *r)
{
    struct receivers_options options = {
        .loop = &r->loop.uv,
        .once_ms = job_is_bounded(&r->now->job) ? r->now->job.graph->options.batch_ms : 0,
        .received = runner_on_news,
        .failed = runner_fail_job, /* received input cannot be saved */
        .find_script = find_running_script,
        .next_copy = next_copy,
        .context = r,
    };
    receivers_open(&r->receivers, &options, r->now->job.graph, r->now->job.sources);
}

static bool has_tables(const struct graph *g)
{
    bool has = false;
    for (uint32_t i = 0; i < g->source_count && !has; i++) {
        has = g->sources[i].is_table;
    }
    return has;
}

int runner_open(struct runner *r, const struct runner_options *options, struct error *e)
{
    int64_t now_us = clock_elapsed_us();
    *r = (struct runner){.options = *options, .begun_us = now_us, .gave_back_us = now_us};
    r->now = memory_zero(1, sizeof *r->now);
    recent_records_init(&r->recent);
    trials_init(&r->trials);
    runner_open_loop(r);
    int rc = options->data_folder == NULL
                 ? data_folder_open_memory(&r->data, e)
                 : data_folder_open(&r->data, options->data_folder, options->job.source->canonical,
                                    options->fresh, e);
    if (rc == 0) {
        const struct graph_options *o = &options->job.graph->options;
        data_folder_set_budget(&r->data, (struct store_budget){(size_t)o->state_cache,
                                                               pool_worker_count(o->workers),
                                                               has_tables(options->job.graph)});
    }
    struct driver_callbacks callbacks = runner_callbacks(r);
    struct job_options job = options->job;
    bool reports = job.mode.voice == MODE_SAYS_ALL;
    bool publishes = job.mode.outputs == MODE_OUTPUTS_PUBLISHED;
    job.recent = reports ? &r->recent : NULL;
    if (options->retry != NULL && retry_run_is_virtual(&r->data)) {
        job.mode.clock = MODE_CLOCK_VIRTUAL;
    }
    if (rc == 0 && options->review != NULL && !r->data.in_memory && reports) {
        rc = repaired_finish(&r->data, NULL, e);
        rc = rc == 0 ? options->review(r, &job, e) : rc;
    }
    struct source_wakeup wakeup = {runner_notify, r};
    rc = rc == 0 ? cluster_open(&r->cluster, &r->data, &job, wakeup, e) : rc;
    if (rc == 0 && r->cluster == NULL && !r->data.in_memory && publishes) {
        rc = script_run_open_with_past(r->now, &r->data, &job, &callbacks, e);
    } else if (rc == 0) {
        rc = r->cluster != NULL ? options->open_instance(r, &job, e)
                                : script_run_open(r->now, &r->data, &job, &callbacks, e);
    }
    if (rc == 0 && publishes) {
        open_receivers(r);
    }
    return rc;
}

/* --- running and closing --- */

#define TICK_MS 250

static void on_tick(uv_timer_t *timer)
{
    struct runner *r = timer->data;
    r->options.on_tick(r->options.context);
}

/* Wait for the commit and for publishing, which use the workers' rows and the store. A running
 * function of for_each_batch is stopped; it gets its batch again at the next start. Afterwards only
 * the caller writes to the store. */
static void end_background_work(struct runner *r)
{
    if (r->ending.end == RUNNER_RUNS) { /* between two steps, or before the first epoch */
        r->ending.end = RUNNER_STOPPED;
        publishing_end(&r->publishing);
    }
    if (r->publishing.running_count > 0) {
        watchdog_hurry(&r->now->job.functions.watch);
        ending_limit_publishing(&r->ending);
    }
    cluster_stop(r->cluster);
    while (driver_is_in_background(&r->now->driver) || r->publishing.running_count > 0) {
        uv_run(&r->loop.uv, UV_RUN_ONCE);
    }
    if (r->now->driver.pool.workers != NULL) {
        stages_stop_asking(&r->now->driver.stages);
        while (pool_stop(&r->now->driver.pool)) {
            uv_run(&r->loop.uv, UV_RUN_ONCE); /* so that a second signal is handled */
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
    bool is_alone =
        r->options.retry != NULL || (r->options.sync != NULL && r->options.sync->is_alone);
    if (events_prepare(&r->now->events, e) != 0 ||
        (!is_alone && receivers_start(&r->receivers, e) != 0)) {
        return e->code;
    }
    r->retry = r->options.retry == NULL ? NULL : retry_run_create(r->options.retry);
    runner_begin_next_epoch(r);
    if (r->ending.end == RUNNER_RUNS) {
        uv_run(&r->loop.uv, UV_RUN_DEFAULT);
    }
    return runner_conclude(r, e);
}

int runner_conclude(struct runner *r, struct error *e)
{
    end_background_work(r);
    if (r->now->driver.total_records > 0 && !handover_is_on_probation(&r->handover)) {
        recent_file_save(&r->now->job, &r->recent);
    }
    return ending_finish(&r->ending, e);
}

int runner_step(struct runner *r, struct error *e)
{
    r->is_stepping = true;
    if (r->options.on_tick != NULL) {
        uv_update_time(&r->loop.uv);
        uv_timer_start(&r->tick_timer, on_tick, TICK_MS, TICK_MS);
    }
    runner_begin_next_epoch(r);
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
    trials_stop(&r->trials);
    end_background_work(r);
    retry_run_close(&r->retry, &r->now->driver);
    publishing_close(&r->publishing);
    receivers_stop(&r->receivers); /* before any script's sources are closed */
    handover_close(&r->handover, &ended);
    agreement_leave(r->agreement);
    control_server_stop(r->control);
    state_call_clear(&r->state_call);
    driver_close(&r->now->driver); /* before the loop, which workers wake when they end a task */
    cluster_leave(r->cluster);
    loop_close(&r->loop);
    control_server_destroy(r->control);
    receivers_close(&r->receivers);
    if (r->repair != NULL) {
        r->repair->destroy(r->repair);
    }
    script_run_destroy(r->now);
    r->now = NULL;
    agreement_close(r->agreement);
    cluster_close(r->cluster);
    fallback_destroy(r->fallbacks);
    fallback_destroy(r->withdrawing);
    recent_records_deinit(&r->recent);
    pthread_mutex_destroy(&r->trials.lock);
    growth_close(&r->notes.growth, &r->data);
    past_close(r->data.past);
    data_folder_close(&r->data);
}
