#include "command/job_service.h"

#include <inttypes.h>

#include <lauxlib.h>

#include "base/hash.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/text.h"
#include "change/reload/reload.h"
#include "observe/inspect/troubles.h"
#include "pipeline/data/pack.h"
#include "runtime/run/service/service.h"
#include "runtime/run/status.h"

/* A worker of a cluster may wait for the brokers, several times in a row. */
#define CLUSTER_STEP_MS (12 * LIMIT_KAFKA_SILENCE_MS)

/* --- progress --- */

static bool asks_server(const struct driver *d)
{
    uint32_t stage = d->epoch.stage / STAGES_STEPS;
    return d->epoch.phase == EPOCH_STAGES && stage < d->job->graph->stage_count &&
           d->stages.servers[stage] != NULL;
}

/* Returns the work that must make progress now, or NULL. A lookup, a cluster's commit, and a source
 * before the first stage wait for a server. They are never due: they have their own time-outs, and
 * a restart would not help. */
static const char *find_due(const struct runner *r)
{
    const struct driver *d = &r->now->driver;
    if (driver_is_in_background(d)) {
        return r->cluster != NULL ? NULL : "the commit";
    }
    if (d->status == DRIVER_RUNNING && asks_server(d)) {
        return NULL;
    }
    if (d->pool.out > 0) {
        return d->status == DRIVER_IDLE || d->status == DRIVER_WAITS_FOR_SPACE ? NULL : "a worker";
    }
    bool has_stages = d->status == DRIVER_RUNNING && d->epoch.stage > 0;
    return has_stages || d->status == DRIVER_ABANDONED ? "the coordinator" : NULL;
}

static uint64_t find_position(const struct driver *d)
{
    uint64_t fields[] = {d->epoch.number, d->epochs_run, d->epoch.phase,      d->epoch.stage,
                         d->pool.out,     d->background, d->input.bytes_done, d->status};
    return hash_bytes(fields, sizeof fields);
}

/* A task of slow functions may take long, and use no processor. Compiled loops write these words
 * meanwhile, as in script/watchdog.c; we only ask whether they change. */
__attribute__((no_sanitize("thread"))) static uint64_t sum_calls(const struct pool *p)
{
    uint64_t sum = 0;
    for (uint32_t i = 0; i < p->worker_count && p->workers != NULL && !p->stopping; i++) {
        const struct mill_control *c = &p->workers[i].host->control;
        sum = sum * 31 + (uint64_t)__atomic_load_n(&c->call, __ATOMIC_RELAXED);
        sum = sum * 31 + (uint64_t)__atomic_load_n(&c->i, __ATOMIC_RELAXED);
        for (size_t depth = 0; depth < sizeof c->j / sizeof *c->j; depth++) {
            sum = sum * 31 + (uint64_t)__atomic_load_n(&c->j[depth], __ATOMIC_RELAXED);
        }
    }
    return sum;
}

static void report(const struct job_service *s)
{
    const struct driver *d = &s->runner->now->driver;
    bool is_called = d->pool.out > 0 && !driver_is_in_background(d);
    int64_t step_ms_max = is_called ? d->job->graph->options.deadline_ms : 0;
    step_ms_max += is_called && s->runner->cluster != NULL ? CLUSTER_STEP_MS : 0;
    service_report(&(struct service_report){
        .due = find_due(s->runner),
        .batch = d->epoch.number,
        .steps = s->steps + (is_called ? sum_calls(&d->pool) : 0),
        .step_ms_max = step_ms_max,
    });
}

/* --- the status --- */

static char *describe(struct runner *r)
{
    const struct driver *d = &r->now->driver;
    struct outage wait;
    const char *held_by = cluster_find_wait(r->cluster, &wait) ? wait.reason : status_held_by(r);
    const char *state = r->ending.stop_wanted ? "stopping, "
                        : r->reloads != NULL  ? "reloading, "
                        : runner_is_held(r)   ? "repairing, "
                                              : "";
    OWNED_TROUBLES troubles;
    troubles_find(&troubles, r);
    OWNED char *figures = text_format("%sbatch %" PRIu64 ", %" PRIu64 " records since the start",
                                      state, d->last.number, d->total_records);
    if (held_by != NULL && state[0] == '\0') {
        return text_format("%s; paused: %s", figures, held_by);
    }
    if (troubles.count == 0) {
        return memory_text(figures);
    }
    return text_format("%s; %" PRIu32 " %s, see `tidemill why`", figures, troubles.count,
                       troubles.count == 1 ? "trouble" : "troubles");
}

static void on_period(uv_timer_t *timer)
{
    const struct job_service *s = timer->data;
    report(s);
    if (service_wants_status() && s->runner->ending.end == RUNNER_RUNS) {
        OWNED char *status = describe(s->runner);
        service_status(status);
    }
}

/* --- SIGHUP --- */

static void on_hangup(uv_async_t *handle);

static void on_reloaded(void *context, uint64_t epoch, const struct error *e)
{
    struct job_service *s = context;
    s->is_reloading = false;
    if (e == NULL) {
        log_info("reloaded %s, from batch %" PRIu64 " on", s->runner->now->job.options.source->path,
                 epoch);
    } else {
        log_text(LOG_ERROR, e->message);
    }
    if (s->reloads_again) {
        on_hangup(&s->hangup);
    }
}

/* The script may have been saved since a reload read it, so another reload follows. */
static void on_hangup(uv_async_t *handle)
{
    struct job_service *s = handle->data;
    s->reloads_again = s->is_reloading;
    if (!s->is_reloading && !runner_is_ending(s->runner)) {
        OWNED_BUFFER as_now = {.max = KIB};
        pack_map(&as_now, 0);
        s->is_reloading = true;
        log_info("SIGHUP: reloading %s", s->runner->now->job.options.source->path);
        reload_begin(s->runner, buffer_slice(&as_now),
                     &(struct reload_watcher){s, reload_log_line, NULL, on_reloaded, NULL});
    }
}

static void wake(void *handle)
{
    uv_async_send(handle);
}

/* --- the start and the end --- */

static void say_stopping(const struct runner *r)
{
    service_stopping(r->loop.was_signalled ? loop_describe_signal(&r->loop)
                                           : "stopped by `tidemill stop`");
}

static void on_turn(uv_prepare_t *handle)
{
    struct job_service *s = handle->data;
    struct runner *r = s->runner;
    uint64_t position = find_position(&r->now->driver);
    s->steps += position != s->position;
    s->position = position;
    if (r->ending.stop_wanted && !s->is_stopping) {
        s->is_stopping = true;
        say_stopping(r);
    } else if (!s->is_ready && !r->ending.stop_wanted && r->ending.end == RUNNER_RUNS) {
        OWNED char *status = service_wants_status() ? describe(r) : NULL;
        s->is_ready = true;
        report(s);
        service_ready(status);
        service_hear_hangups(wake, &s->hangup);
    }
}

void job_service_start(struct job_service *s, struct runner *r)
{
    *s = (struct job_service){.runner = r};
    uv_prepare_init(&r->loop.uv, &s->turn);
    uv_timer_init(&r->loop.uv, &s->period);
    uv_async_init(&r->loop.uv, &s->hangup, on_hangup);
    s->turn.data = s->period.data = s->hangup.data = s;
    uv_prepare_start(&s->turn, on_turn);
    uv_timer_start(&s->period, on_period, service_period_ms(), service_period_ms());
}

void job_service_stop(struct job_service *s, const struct runner *r, const struct error *e)
{
    if (s->runner != NULL) {
        service_hear_hangups(NULL, NULL);
        uv_prepare_stop(&s->turn);
        uv_timer_stop(&s->period);
        service_report(&(struct service_report){.batch = r->now->driver.last.number});
    }
    if (r->ending.stop_wanted) {
        say_stopping(r);
    } else if (e->code == 0) {
        service_stopping("the input has ended");
    } else {
        service_failed(e->message);
    }
}

/* --- for the Lua half --- */

static int begin(lua_State *L)
{
    service_begin(luaL_checkstring(L, 1), lua_toboolean(L, 2));
    return 0;
}

static int end(lua_State *L)
{
    service_end((int)luaL_checkinteger(L, 1), lua_tostring(L, 2));
    return 0;
}

const luaL_Reg job_service_functions[] = {
    {"service_begin", begin}, {"service_end", end}, {NULL, NULL}};
