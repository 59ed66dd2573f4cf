#include "change/reload/repair/running.h"

#include <inttypes.h>

#include "base/clock.h"
#include "base/failpoint.h"
#include "base/log.h"
#include "base/memory.h"
#include "change/reload/repair/lock.h"
#include "change/reload/repair/script.h"
#include "change/reload/repair/takeover.h"
#include "change/reload/repair/targets.h"
#include "change/reload/repair/unsent.h"
#include "job/past/past.h"
#include "job/past/repaired.h"
#include "job/start/start.h"
#include "job/start/store_swap.h"
#include "pipeline/data/pack.h"
#include "runtime/run/background.h"

#define LOOK_MS      100 /* between checks that the command still runs */
#define LOOK_HELD_MS 5
#define HOLD_MS_MAX  60000
#define HELD_FOR     "; the job was paused for %" PRId64 " ms"
#define ANSWER_BYTES ((size_t)16)

enum repair_step { REPAIR_LOADING, REPAIR_READY, REPAIR_HOLDING, REPAIR_HELD, REPAIR_TAKING };

/* The new script. This struct lives as long as the script runs. */
struct loaded {
    struct script_run run; /* first, so that freeing the run frees this struct */
    struct candidate candidate;
    struct job_options options;
};

struct running {
    struct runner_repair base; /* first */
    struct runner *runner;
    enum repair_step step;
    struct control_call *call; /* waits for its answer; or NULL */
    struct buffer request;     /* of that call */
    struct loaded *script;     /* NULL: the runner owns the script */
    struct repair_targets targets;
    uv_timer_t timer;
    int64_t held_us; /* when the hold began */
    struct error error;
};

static char *text_of(const struct running *x, const char *name)
{
    struct slice text = pack_find_text(buffer_slice(&x->request), name, "");
    return memory_copy(text.data, text.size);
}

static void answer(struct running *x, uint64_t number, const struct error *e)
{
    OWNED_BUFFER value = {.max = ANSWER_BYTES};
    pack_uint64(&value, number);
    if (x->call != NULL) {
        control_answer(x->call, &value, e);
    }
    x->call = NULL;
}

/* --- the end --- */

static void close_candidate(void *loaded)
{
    candidate_close(&((struct loaded *)loaded)->candidate);
}

static void destroy(struct runner_repair *base)
{
    struct running *x = (struct running *)base;
    script_run_destroy(x->script);
    buffer_deinit(&x->request);
    memory_free(x);
}

static void on_closed(uv_handle_t *timer)
{
    destroy(timer->data);
}

/* End the repair, answer the waiting call, and let the job go on. */
static void end(struct running *x, uint64_t number, const struct error *e)
{
    struct runner *r = x->runner;
    answer(x, number, e);
    r->repair = NULL;
    uv_close((uv_handle_t *)&x->timer, on_closed);
    runner_update_hold(r);
}

static int check_running(const struct runner *r, struct error *e)
{
    return runner_is_ending(r)
               ? error_set(e, MILL_EREFUSED, "the job is ending; repair it when it has stopped")
               : 0;
}

static int check_command(const struct runner *r, struct error *e)
{
    return repair_lock_is_held(r->data.path) ? 0
                                             : error_set(e, MILL_ESTOPPED, "its command has ended");
}

/* --- taking over --- */

/* The new script begins as after a start, but with the sources that are open. */
static int start_script(struct runner *r, struct script_run *run, const char *trash,
                        struct error *e)
{
    struct script_run *before = r->now;
    past_close(r->data.past);
    r->data.past = NULL;
    int rc = repaired_finish(&r->data, trash, e);
    r->data.past = rc == 0 ? past_open(&r->data, 0) : NULL;
    rc = rc == 0 ? job_take_over(&run->job, &before->job, e) : rc;
    run->job.changes.is_new_text = false; /* the fork has run the script for the span */
    rc = rc == 0 ? driver_take_over(&run->driver, NULL, e) : rc;
    if (rc != 0) {
        return rc;
    }
    run->driver.epochs_run = before->driver.epochs_run;
    run->driver.manual_ms = before->driver.manual_ms;
    run->driver.timing.has_rest = before->driver.timing.has_rest;
    run->driver.sources = before->driver.sources;
    run->driver.total_records = before->driver.total_records;
    run->driver.input.bytes_done = before->driver.input.bytes_done;
    r->now = run;
    recent_records_clear(&r->recent);
    r->notes.repairs++;
    r->notes.reload_refused_us = r->notes.withdrawn_us = 0;
    fallback_destroy(r->fallbacks);
    r->fallbacks = NULL;
    publishing_follow(&r->publishing, &run->job, false);
    rc = receivers_follow(&r->receivers, run->job.graph, run->job.sources, false, e);
    background_run(&r->loop.uv, script_run_destroy, NULL, before);
    return rc;
}

/*
 * Commit the takeover. The command is checked after its folder was taken, because others remove the
 * folder of a command that has ended.
 */
static int commit(struct running *x, const struct takeover_plan *plan, uint64_t *number)
{
    struct runner *r = x->runner;
    struct script_run *run = &x->script->run;
    struct driver_callbacks callbacks = runner_callbacks(r);
    struct error *e = &x->error;
    int rc = store_swap_take(&r->data, plan->folder, e);
    rc = rc == 0 ? check_command(r, e) : rc;
    rc = rc == 0 ? takeover_begin(&run->job, plan, number, e) : rc;
    rc = rc == 0 ? script_run_prepare(run, &callbacks, e) : rc;
    return rc == 0 ? takeover_commit(&run->job, plan, *number, e) : rc;
}

static int go_back(struct running *x, struct error *e)
{
    struct runner *r = x->runner;
    if (error_is_fatal(x->error.code)) {
        *e = x->error;
        return e->code;
    }
    int rc = store_swap_cancel(&r->data, e);
    rc = rc == 0 ? script_run_resume(r->now, &x->script->run, e) : rc;
    if (rc == 0) {
        publishing_follow(&r->publishing, &r->now->job, false);
    }
    return rc;
}

static int read_plan(const struct running *x, struct takeover_plan *plan, struct error *e)
{
    struct slice bytes = pack_find_text(buffer_slice(&x->request), "plan", "");
    int rc = takeover_plan_decode(bytes, plan, e);
    if (rc == 0 && plan->index != past_flush(x->runner->data.past)) {
        rc = error_set(e, MILL_EREFUSED, "the job has dropped its past meanwhile");
    }
    return rc;
}

/* Answer, and exit the process: neither script has all that it needs to end in good order. */
static void abandon(struct running *x, const struct error *e)
{
    answer(x, 0, e);
    ending_exit(e);
}

static void take(struct running *x)
{
    struct runner *r = x->runner;
    OWNED char *folder = text_of(x, "folder");
    struct takeover_plan plan = {.folder = folder};
    uint64_t number = 0;
    struct error e;
    if (read_plan(x, &plan, &e) != 0) {
        end(x, 0, &e);
        return;
    }
    if (commit(x, &plan, &number) != 0) {
        if (go_back(x, &e) != 0) {
            abandon(x, &e);
        }
        end(x, 0, &x->error);
        return;
    }
    if (start_script(r, &x->script->run, folder, &e) != 0) {
        error_prefix(&e, "the repair has taken effect, but the job must be started again: ");
        abandon(x, &e);
    }
    x->script = NULL;
    log_info(plan.is_rebuild ? "rebuilt states for %s from batch %" PRIu64 " on" HELD_FOR
                             : "repaired as if %s had run since batch %" PRIu64 HELD_FOR,
             r->now->job.options.source->path, plan.first,
             (clock_elapsed_us() - x->held_us) / 1000);
    end(x, number, NULL);
}

/* --- holding --- */

/* Check that nothing else will close the store, or replace the script. */
static int check_alone(const struct runner *r, struct error *e)
{
    if (r->reloads != NULL) {
        return error_set(e, MILL_EREFUSED, "the job is being reloaded; repair it after that");
    }
    return r->data.store == NULL || r->data.past == NULL
               ? error_set(e, MILL_EREFUSED, "the job keeps no past at the moment")
               : 0;
}

static void on_quiet(struct runner_repair *base)
{
    struct running *x = (struct running *)base;
    struct runner *r = x->runner;
    if (x->step != REPAIR_HOLDING) {
        return;
    }
    OWNED char *folder = text_of(x, "folder");
    double first = pack_find_number(buffer_slice(&x->request), "first", 0);
    uint64_t number = first >= 0 ? (uint64_t)first : 0;
    uint64_t own = r->now->job.publisher.old_epoch + 1;
    x->step = REPAIR_HELD;
    x->held_us = clock_elapsed_us();
    int rc = check_alone(r, &x->error);
    rc = rc == 0 ? handover_write_marks(&r->handover, &x->error) : rc;
    rc = rc == 0 ? unsent_list(&r->data, folder, number, own, &x->error) : rc;
    rc = rc == 0 ? FAILPOINT_RESULT(repair_after_hold, &x->error) : rc;
    if (rc == 0) {
        error_clear(&x->error);
        answer(x, past_flush(r->data.past), NULL);
    }
}

/* @return an error: the repair is over */
static int check_held(struct running *x, struct error *e)
{
    int rc = check_running(x->runner, e);
    rc = rc == 0 ? check_command(x->runner, e) : rc;
    int64_t limit_ms = (int64_t)failpoint_limit("TIDEMILL_TEST_HOLD_MS", HOLD_MS_MAX);
    if (rc == 0 && x->step >= REPAIR_HELD && clock_elapsed_us() - x->held_us > limit_ms * 1000) {
        rc = error_set(e, MILL_EFAILED, "the job has waited for the command for %" PRId64 " s",
                       limit_ms / 1000);
    }
    return rc;
}

static void look(uv_timer_t *timer)
{
    struct running *x = timer->data;
    const struct data_folder *d = &x->runner->data;
    if (x->error.code != 0) {
        end(x, 0, &x->error);
    } else if (check_held(x, &x->error) != 0) {
        if (x->step >= REPAIR_HELD) {
            log_warn("the repair was cancelled: %s. Nothing has changed", x->error.message);
        }
        end(x, 0, &x->error);
    } else if (x->step == REPAIR_TAKING && d->view_count == 0 && !d->has_lookup) {
        take(x);
    }
}

/* --- preparing --- */

static void load(void *context)
{
    struct running *x = context;
    struct loaded *s = x->script;
    OWNED char *path = text_of(x, "file");
    struct error *e = &x->error;
    int rc = repair_script_load(&s->candidate, path, buffer_slice(&x->request), &s->options, e);
    rc = rc == 0 ? job_prepare(&s->run.job, &x->runner->data, &s->options, e) : rc;
    rc = rc == 0 ? repair_targets_try(&x->targets, &s->run.job, e) : rc;
    if (rc == 0) {
        error_clear(e);
    }
}

static void on_loaded(void *context)
{
    struct running *x = context;
    if (uv_is_closing((uv_handle_t *)&x->timer)) { /* the runner closes, and destroys the repair */
        return;
    }
    x->step = REPAIR_READY;
    if (x->error.code != 0) {
        end(x, 0, &x->error);
        return;
    }
    answer(x, 0, NULL);
    uv_timer_start(&x->timer, look, LOOK_MS, LOOK_MS);
}

static struct running *create(struct runner *r)
{
    struct running *x = memory_zero(1, sizeof *x);
    x->base = (struct runner_repair){.quiet = on_quiet, .destroy = destroy};
    x->runner = r;
    x->request.max = LIMIT_CONTROL_REQUEST_BYTES;
    x->script = memory_zero(1, sizeof *x->script);
    x->script->options = r->now->job.options;
    x->script->options.goes_back = x->script->options.shuns_withdrawn = false;
    x->script->run.closed = close_candidate;
    x->script->run.owner = x->script;
    repair_targets_init(&x->targets, &r->now->job);
    uv_timer_init(&r->loop.uv, &x->timer);
    x->timer.data = x;
    r->repair = &x->base;
    return x;
}

/* --- the method --- */

/*
 * Check that this step may come now. A command that prepares has the lock, so any earlier command
 * is gone, and its repair is ended.
 */
static int check_step(struct runner *r, struct slice step, struct error *e)
{
    struct running *x = (struct running *)r->repair;
    if (r->cluster != NULL) {
        return error_set(e, MILL_EREFUSED, "an instance of a cluster keeps no past");
    }
    if (x != NULL && x->step == REPAIR_LOADING) {
        return error_set(e, MILL_EREFUSED, "another repair is being prepared; try again");
    }
    if (slice_is(step, "prepare")) {
        if (x != NULL) {
            error_set(&x->error, MILL_ESTOPPED, "another repair has begun");
            end(x, 0, &x->error);
        }
        return check_running(r, e);
    }
    bool is_next =
        x != NULL && x->call == NULL && slice_is(step, x->step == REPAIR_READY ? "hold" : "take");
    return is_next
               ? check_running(r, e)
               : error_set(e, MILL_EREFUSED, "the job stopped waiting for the repair; try again");
}

void running_repair(void *runner, struct control_call *call, struct slice request)
{
    struct runner *r = runner;
    struct error e;
    if (check_step(r, pack_find_text(request, "step", ""), &e) != 0) {
        control_answer(call, NULL, &e);
        return;
    }
    struct running *x = r->repair == NULL ? create(r) : (struct running *)r->repair;
    x->call = call;
    buffer_clear(&x->request);
    (void)!buffer_append(&x->request, request.data, request.size);
    if (x->step == REPAIR_LOADING) {
        background_run(&r->loop.uv, load, on_loaded, x);
        return;
    }
    uv_timer_start(&x->timer, look, 0, LOOK_HELD_MS);
    if (x->step == REPAIR_HELD) {
        x->step = REPAIR_TAKING;
    } else if (check_alone(r, &x->error) == 0) {
        x->step = REPAIR_HOLDING;
        x->base.holds = true;
        x->base.is_by_batch = x->script->run.job.graph->is_by_batch;
        runner_update_hold(r);
    }
}
