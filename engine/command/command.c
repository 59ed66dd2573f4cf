#include "command/command.h"

#include <lauxlib.h>

#include "base/memory.h"
#include "change/reload/auto_reload.h"
#include "change/reload/review.h"
#include "change/reload/withdrawal.h"
#include "change/sync/sync_run.h"
#include "command/attach.h"
#include "command/backups.h"
#include "command/cluster_instance.h"
#include "command/health.h"
#include "command/job_search.h"
#include "command/job_service.h"
#include "command/kept_log.h"
#include "command/outcome.h"
#include "command/profiling.h"
#include "command/prompt.h"
#include "command/stepped_reload.h"
#include "command/tools.h"
#include "job/start/lock_file.h"
#include "observe/inspect/advance.h"
#include "observe/inspect/methods.h"
#include "observe/inspect/profile.h"
#include "observe/inspect/state.h"
#include "observe/inspect/whole_job.h"
#include "observe/web/showing.h"
#include "observe/web/web.h"
#include "pipeline/script/host_lua.h"
#include "pipeline/script/typed_call.h"
#include "pipeline/script/values.h"
#include "runtime/run/launch.h"
#include "runtime/run/log_queue.h"
#include "runtime/run/log_writer.h"
#include "runtime/run/runner.h"
#include "runtime/run/service/service.h"
#include "runtime/run/space_wait.h"
#include "runtime/run/standard_output.h"
#include "runtime/run/status.h"

/* A launch that runs, or that is run epoch by epoch. */
struct command_run {
    struct runner runner;
    lua_State *L;    /* during a step: where rows are appended */
    size_t rows_max; /* bytes of an output's rows in a step; the rest is left out. 0: no limit */
    struct status status;
    struct job_service service;
    struct whole_job whole;
    struct advance advance;
    struct review review;
    struct stepped_reload stepped;
    struct auto_reload *reload; /* NULL: the script is not watched */
    struct runner_sync *sync;   /* or NULL */
    struct web *web;            /* NULL: without --http */
    bool is_tested;             /* the script's own tests run before a reload */
    bool is_export;             /* of the prompt: it does not wait for space on a full disk */
    bool lacked_space;
    bool is_typed; /* at a prompt that notes Ctrl-C (typed_call.h) */
};

static void end(struct launch *l)
{
    if (l->run != NULL) {
        if (l->run->runner.now != NULL) { /* it was opened */
            runner_close(&l->run->runner);
            log_clear_status(); /* ticks go on until the workers have stopped */
        }
        if (l->run->is_typed && !typed_call_notes_interrupts()) { /* libuv has reset the signal */
            typed_call_note_interrupts();
        }
        auto_reload_destroy(l->run->reload);
        web_destroy(l->run->web);
        whole_job_deinit(&l->run->whole);
        sync_run_destroy(l->run->sync);
        buffer_deinit(&l->run->review.plan);
        memory_free(l->run);
        l->run = NULL;
    }
}

static struct command_run *begin(struct launch *l, struct runner_options *options)
{
    struct command_run *run = memory_zero(1, sizeof *run);
    options->context = run;
    options->job.context = run;
    run->review = (struct review){.is_start = true, .keeps = true};
    l->run = run;
    l->end_run = end;
    return run;
}

static struct command_run *check_run(struct launch *l, lua_State *L)
{
    luaL_argcheck(L, l->run != NULL, 1, "is not open");
    return l->run;
}

/* --- running --- */

static int write_stdout(void *context, const void *bytes, size_t size, struct error *e)
{
    struct command_run *run = context;
    return standard_output_write(&run->runner.now->job.publisher, bytes, size, e);
}

static int show_rows(void *context, const struct publication *p, struct error *e)
{
    struct command_run *run = context;
    return showing_add(web_showing(run->web), p, e);
}

static void shown_commit_into(void *context, struct store_batch *batch)
{
    struct command_run *run = context;
    showing_commit_into(web_showing(run->web), batch);
}

static void shown_committed(void *context)
{
    struct command_run *run = context;
    showing_committed(web_showing(run->web));
}

static void on_epoch(void *context, const struct epoch_report *report)
{
    struct command_run *run = context;
    status_add(&run->status, &run->runner, report);
    auto_reload_follow(run->reload);
    web_count_epoch(run->web, report);
    advance_count_epoch(&run->advance, report);
}

static void on_tick(void *context)
{
    struct command_run *run = context;
    status_greet(&run->status, &run->runner);
    status_show(&run->status, &run->runner);
}

static void on_export_tick(void *context)
{
    struct command_run *run = context;
    struct runner *r = &run->runner;
    if (r->now->driver.status == DRIVER_WAITS_FOR_SPACE || r->publishing.lacks_space) {
        run->lacked_space = true;
        runner_stop(r);
    } else if (typed_call_take_interrupt()) {
        runner_stop(r);
    } else if (run->status.is_live) {
        status_show_progress(&run->status, r);
    }
}

/* A plan ends this start: the caller carries it out, and starts again. */
static int review(struct runner *r, struct job_options *options, struct error *e)
{
    struct review *x = &((struct command_run *)r->options.context)->review;
    int rc = review_stored(x, &r->trials, &r->data, options, e);
    return rc == 0 && x->plan.size > 0 ? error_set(e, MILL_EREFUSED, "states must be rebuilt") : rc;
}

/* Without the field `clock`, the mode keeps its own. */
static struct mode read_mode(lua_State *L)
{
    lua_getfield(L, 2, "mode");
    struct mode mode = modes[luaL_checkoption(L, -1, mode_names[MODE_LIVE], mode_names)];
    lua_getfield(L, 2, "clock");
    mode.clock =
        (enum mode_clock)luaL_checkoption(L, -1, mode_clock_names[mode.clock], mode_clock_names);
    lua_pop(L, 2);
    return mode;
}

static void read_options(lua_State *L, struct launch *l, struct runner_options *o)
{
    luaL_checktype(L, 2, LUA_TTABLE);
    launch_read_overrides(L, 2, &l->overrides);
    *o = (struct runner_options){
        .job =
            {
                .mode = read_mode(L),
                .shuns_withdrawn = values_flag(L, 2, "shuns_withdrawn"),
                .keep_open = values_flag(L, 2, "keep_open"),
                .cut_by_time = values_flag(L, 2, "cut_by_time"),
                .jit_off = values_flag(L, 2, "jit_off"),
                .trace = values_flag(L, 2, "trace"),
                .write_stdout = write_stdout,
            },
        .data_folder = values_text(L, 2, "data").data,
        .fresh = values_flag(L, 2, "discard") ? FRESH_DISCARD
                 : values_flag(L, 2, "fresh") ? FRESH_ON
                                              : FRESH_OFF,
        .is_supervised = values_flag(L, 2, "supervised"),
        .methods = inspect_methods_with_rooms(),
        .open_instance = instance_open,
        .withdraw = withdrawal_begin,
        .review = review,
        .on_epoch = on_epoch,
    };
    lua_getfield(L, 2, "clock_start");
    o->job.has_start = !lua_isnil(L, -1);
    o->job.start_ms = (int64_t)lua_tonumber(L, -1);
    lua_pop(L, 1);
    launch_set_options(l, &o->job);
}

/* The field `http` comes from tidemill.tools.http. */
static int create_web(lua_State *L, struct command_run *run, struct job_options *job,
                      struct error *e)
{
    lua_getfield(L, 2, "http");
    if (!lua_istable(L, -1)) {
        lua_pop(L, 1);
        return 0;
    }
    struct web_options options = {
        .address = values_text(L, -1, "address").data,
        .hosts = values_text(L, -1, "hosts").data,
        .page = values_text(L, -1, "page").data,
        .port = (uint32_t)values_number(L, -1, "port"),
        .tls = {values_text(L, -1, "certificate").data, values_text(L, -1, "key").data,
                values_text(L, -1, "ca").data},
        .shows_token = run->status.is_live,
    };
    lua_pop(L, 1);
    job->show_rows = show_rows;
    job->shown_commit_into = shown_commit_into;
    job->shown_committed = shown_committed;
    return web_create(&run->web, &options, e);
}

/* Run to the end. @param started  the file that a stored version stands in for; or NULL
 * @return 0, or what ended it */
static int run_watched(struct command_run *run, const struct runner_options *options,
                       const char *started, bool is_watched, struct error *e)
{
    int rc = (run->is_export ? runner_open : space_wait_open)(&run->runner, options, e);
    if (rc == 0 && started != NULL) {
        lock_file_note(run->runner.data.lock, "started", started);
    }
    rc = rc == 0 ? web_start(run->web, &run->runner, e) : rc;
    if (rc == 0 && is_watched) {
        run->reload = auto_reload_start(&run->runner, run->is_tested);
    }
    if (rc == 0) {
        whole_job_start(&run->whole, &run->runner);
        job_service_start(&run->service, &run->runner);
        advance_start(&run->advance, &run->runner);
        rc = runner_run(&run->runner, e);
        advance_stop(&run->advance, rc == 0 ? NULL : e);
        rc = run->lacked_space ? error_set(e, MILL_ENOSPC, "no space is left on the disk") : rc;
    }
    auto_reload_stop(run->reload);
    web_stop(run->web);
    whole_job_stop(&run->whole);
    return rc;
}

/* -> exit code, message or nil, whether a signal or `tidemill stop` ended it, whether the script
 * was refused because it is withdrawn; or only the plan of a rebuild that must come first */
static int launch_run(lua_State *L)
{
    struct launch *l = launch_check(L, 1);
    struct runner_options options;
    struct error e = {0};
    read_options(L, l, &options);
    struct command_run *run = begin(l, &options);
    options.sync = run->sync = sync_run_create(NULL);
    run->is_tested = values_flag(L, 2, "test");
    run->review.is_asked = values_flag(L, 2, "rebuild");
    run->review.keeps = values_flag(L, 2, "keeps");
    log_write_without_waiting();
    status_open(&run->status, values_flag(L, 2, "show_status"));
    run->is_typed = typed_call_notes_interrupts();
    run->is_export = values_flag(L, 2, "is_export");
    options.on_tick = run->is_export ? on_export_tick : run->status.is_live ? on_tick : NULL;
    int rc = create_web(L, run, &options.job, &e);
    const char *started = values_text(L, 2, "started").data;
    rc = rc == 0 ? run_watched(run, &options, started, values_flag(L, 2, "watch"), &e) : rc;
    log_clear_status();
    if (run->review.plan.size > 0) {
        lua_pushlstring(L, run->review.plan.data, run->review.plan.size);
        end(l);
        return 1;
    }
    if (rc == 0) {
        error_clear(&e);
        status_describe_end(&run->runner, &e);
        if (e.code == MILL_ESTOPPED) {
            control_server_tell(run->runner.control, "stop", e.message);
        }
    } else if (rc == MILL_ESTOPPED && run->runner.now->job.graph == NULL) {
        error_clear(&e); /* an instance was waiting for its brokers */
    }
    bool is_withdrawn = run->runner.now != NULL && run->runner.now->job.changes.is_withdrawn;
    bool was_stopped = run->runner.ending.stop_wanted && !run->lacked_space;
    if (was_stopped) {
        log_queue_hurry();
    }
    job_service_stop(&run->service, &run->runner, &e);
    end(l);
    service_closed();
    if (e.code == MILL_EPIPE && standard_output_ends_quietly()) {
        lua_pushinteger(L, standard_output_end_code());
        return 1;
    }
    (void)outcome_push(L, e.code, &e);
    lua_pushboolean(L, was_stopped);
    lua_pushboolean(L, is_withdrawn);
    return 4;
}

/* The outcome of a run that only retries dead letters, or only syncs. */
struct only_outcome {
    lua_State *L;
    struct buffer answer;
    struct error error;
};

static void tell_progress(void *context, const char *text)
{
    lua_State *L = ((struct only_outcome *)context)->L;
    lua_pushvalue(L, 3);
    lua_pushstring(L, text);
    if (lua_pcall(L, 1, 0, 0) != 0) {
        lua_pop(L, 1);
    }
}

static void keep_outcome(void *context, const struct buffer *answer, const struct error *e)
{
    struct only_outcome *outcome = context;
    (void)!buffer_append(&outcome->answer, answer->data, answer->size);
    if (e != NULL) {
        outcome->error = *e;
    }
}

/* Ends the run. -> its answer; or nil, message, exit code, whether the script was refused because
 * it is withdrawn */
static int push_outcome(struct launch *l, struct only_outcome *only, int rc, struct error *e)
{
    lua_State *L = only->L;
    const struct runner *r = &l->run->runner;
    bool is_withdrawn = r->now != NULL && r->now->job.changes.is_withdrawn;
    end(l);
    if (rc == 0 && only->error.code != 0) {
        *e = only->error;
        rc = e->code;
    }
    if (rc == 0 && values_push_msgpack(L, buffer_slice(&only->answer), NULL) != 0) {
        rc = error_set(e, MILL_ELIMIT, "the answer is too large");
    }
    buffer_deinit(&only->answer);
    if (rc == 0) {
        return 1;
    }
    (void)outcome_push_failure(L, rc, e);
    lua_pushboolean(L, is_withdrawn);
    return 4;
}

/* (options, on_progress) -> the answer of epoch/retry/retry_run.h, as push_outcome gives it */
static int launch_retry(lua_State *L)
{
    struct launch *l = launch_check(L, 1);
    struct runner_options options;
    struct error e = {0};
    struct only_outcome only = {.L = L, .answer = {.max = LIMIT_CONTROL_ANSWER_BYTES}};
    struct retry_client client = {.is_check = values_flag(L, 2, "check"),
                                  .context = &only,
                                  .progress = tell_progress,
                                  .ended = keep_outcome};
    read_options(L, l, &options);
    options.retry = &client;
    options.methods = NULL;
    options.on_epoch = NULL;
    struct command_run *run = begin(l, &options);
    int rc = retry_run_check_alone(&l->graph, &e);
    rc = rc == 0 ? runner_open(&run->runner, &options, &e) : rc;
    rc = rc == 0 ? runner_run(&run->runner, &e) : rc;
    return push_outcome(l, &only, rc, &e);
}

/* (options, on_progress) -> the answer of change/sync/sync_run.h, as push_outcome gives it */
static int launch_sync(lua_State *L)
{
    struct launch *l = launch_check(L, 1);
    struct runner_options options;
    struct error e = {0};
    struct only_outcome only = {.L = L, .answer = {.max = LIMIT_CONTROL_ANSWER_BYTES}};
    read_options(L, l, &options);
    options.methods = NULL;
    options.on_epoch = NULL;
    struct command_run *run = begin(l, &options);
    options.sync = run->sync = sync_run_create(&(struct sync_client){
        .wish = {values_flag(L, 2, "check"), values_flag(L, 2, "delete")},
        .output = values_text(L, 2, "output"),
        .context = &only,
        .progress = tell_progress,
        .ended = keep_outcome,
    });
    int rc = runner_open(&run->runner, &options, &e);
    rc = rc == 0 ? runner_run(&run->runner, &e) : rc;
    sync_run_conclude(run->sync);
    return push_outcome(l, &only, rc, &e);
}

/* --- epoch by epoch --- */

#define STEP_READER 2 /* where the argument of launch_step is on the stack */

/* Call the step's reader. If it fails, its message takes its place. */
static void pass_rows(lua_State *L, uint32_t output, struct slice rows)
{
    if (!lua_isfunction(L, STEP_READER)) {
        return;
    }
    lua_pushvalue(L, STEP_READER);
    lua_pushinteger(L, (lua_Integer)output + 1);
    lua_pushlstring(L, rows.data, rows.size);
    if (lua_pcall(L, 2, 0, 0) != 0) {
        lua_replace(L, STEP_READER);
    }
}

/* The step's result is on top of the stack: a string of rows for each output. Appends to it. */
static void take_rows(void *context, uint32_t output, struct slice rows)
{
    const struct command_run *run = context;
    lua_State *L = run->L;
    if (!lua_isnil(L, STEP_READER)) {
        pass_rows(L, output, rows);
        return;
    }
    lua_rawgeti(L, -1, (int)output + 1);
    if (run->rows_max > 0 && lua_objlen(L, -1) > run->rows_max) {
        lua_pop(L, 1);
        return;
    }
    if (lua_isnil(L, -1)) {
        lua_pop(L, 1);
        lua_pushliteral(L, "");
    }
    lua_pushlstring(L, rows.data, rows.size);
    lua_concat(L, 2);
    lua_rawseti(L, -2, (int)output + 1);
}

static void on_step_tick(void *context)
{
    struct command_run *run = context;
    if (typed_call_take_interrupt()) {
        run->runner.loop.calls.signalled(&run->runner);
    } else if (run->status.is_live) {
        status_show_progress(&run->status, &run->runner);
    }
}

/* A case may expect the exit code that the command would have had. */
static void push_failure(lua_State *L, const struct command_run *run, const struct error *e)
{
    if (e->code == 0) {
        lua_pushnil(L);
    } else if (run->runner.options.job.mode.voice == MODE_SAYS_ALL) {
        lua_pushfstring(L, "%s\n(exit code %d)", e->message, error_exit_code(e->code));
    } else {
        lua_pushstring(L, e->message);
    }
}

static int launch_open(lua_State *L)
{
    struct launch *l = launch_check(L, 1);
    luaL_argcheck(L, l->run == NULL, 1, "is open");
    struct runner_options options;
    struct error e = {0};
    read_options(L, l, &options);
    struct command_run *run = begin(l, &options);
    options.on_rows = take_rows;
    options.withdraw = NULL; /* it would run epochs by itself */
    options.on_epoch = NULL;
    status_open(&run->status, values_flag(L, 2, "show_status"));
    run->is_typed = typed_call_notes_interrupts();
    options.on_tick = run->status.is_live || run->is_typed ? on_step_tick : NULL;
    if (runner_open(&run->runner, &options, &e) != 0) {
        push_failure(L, run, &e);
        end(l);
        return luaL_error(L, "%s", lua_tostring(L, -1));
    }
    run->rows_max = (size_t)values_number(L, 2, "rows_max");
    if (run->is_typed) {
        loop_hear_termination(&run->runner.loop);
    } else if (values_flag(L, 2, "hear_signals")) {
        loop_hear_signals(&run->runner.loop);
    }
    return 0;
}

/* -> rows by output (the last are the dead letters, and late records), batch time, how the job has
 * ended or nil, why a reloaded script has not taken over or nil; or nil and a message. An optional
 * reader(output, text) gets the rows instead, in pieces that may end inside a row. */
static int launch_step(lua_State *L)
{
    static const char *const ends[] = {NULL, "finished", "stopped", "failed"};
    struct command_run *run = check_run(launch_check(L, 1), L);
    struct error e = {0};
    lua_settop(L, STEP_READER);
    lua_newtable(L);
    run->L = L;
    int rc = stepped_reload_step(&run->stepped, &run->runner, &e);
    log_clear_status();
    if (rc == 0 && typed_call_take_interrupt()) {
        rc = error_set(&e, MILL_ESTOPPED, "stopped");
    } else if (rc == 0 && lua_isstring(L, STEP_READER)) {
        rc = error_set(&e, MILL_EFAILED, "%s", lua_tostring(L, STEP_READER));
    }
    if (rc != 0) {
        lua_pushnil(L);
        push_failure(L, run, &e);
        return 2;
    }
    /* After a signal during the commit, the epoch ends as usual, and the job has not ended. */
    const struct runner *r = &run->runner;
    bool was_signalled = r->loop.was_signalled || (run->is_typed && r->ending.stop_wanted);
    lua_pushnumber(L, (double)r->now->driver.last.time_ms);
    lua_pushstring(L, ends[was_signalled ? RUNNER_STOPPED : r->ending.end]);
    push_failure(L, run, &run->stepped.refusal);
    return 4;
}

/* (msgpack of a request of reload.h) -> nil: the script takes over in the next step; or why not */
static int launch_reload(lua_State *L)
{
    struct command_run *run = check_run(launch_check(L, 1), L);
    struct slice request = {0};
    request.data = luaL_checklstring(L, 2, &request.size);
    luaL_argcheck(L, request.size <= LIMIT_CONTROL_REQUEST_BYTES, 2, "the script is too large");
    (void)stepped_reload_begin(&run->stepped, &run->runner, request);
    push_failure(L, run, &run->stepped.refusal);
    return 1;
}

/* End the job after its last step, as a run ends. -> nil, or why it has failed */
static int launch_finish(lua_State *L)
{
    struct command_run *run = check_run(launch_check(L, 1), L);
    struct error e = {0};
    if (runner_conclude(&run->runner, &e) == 0) {
        error_clear(&e);
    }
    if (e.code == 0 && run->runner.ending.end == RUNNER_FINISHED) {
        status_describe_end(&run->runner, &e);
    }
    push_failure(L, run, &e);
    return 1;
}

/* Stop the job between two steps, and start it on its store. */
static int launch_restart(lua_State *L)
{
    struct command_run *run = check_run(launch_check(L, 1), L);
    struct error e = {0};
    if (script_run_restart(run->runner.now, &e) != 0) {
        return luaL_error(L, "%s", e.message);
    }
    return 0;
}

/* value() has a request of `tidemill state`, as msgpack. -> msgpack; or nil and a message */
static int launch_state(lua_State *L)
{
    struct launch *l = launch_check(L, 1);
    const struct command_run *run = check_run(l, L);
    struct error e = {0};
    OWNED_BUFFER answer = {.max = LIMIT_CONTROL_ANSWER_BYTES};
    int rc = inspect_state(&run->runner.now->job, SHARDS_ALL, buffer_slice(&l->value), &answer, &e);
    if (rc != 0) {
        return outcome_push_failure(L, rc, &e);
    }
    lua_pushlstring(L, answer.data, answer.size);
    return 1;
}

/* (msgpack of a request of inspect/profile.h) -> msgpack */
static int launch_profile(lua_State *L)
{
    struct launch *l = launch_check(L, 1);
    struct command_run *run = check_run(l, L);
    struct slice request = {0};
    struct error e = {0};
    request.data = luaL_checklstring(L, 2, &request.size);
    buffer_clear(&l->value);
    if (inspect_profile(&run->runner, request, &l->value, &e) != 0) {
        return luaL_error(L, "%s", e.message);
    }
    return launch_value_text(L);
}

/* Returns what the first worker's LuaJIT compiled, as text. */
static int launch_trace_report(lua_State *L)
{
    struct launch *l = launch_check(L, 1);
    const struct command_run *run = check_run(l, L);
    struct error e = {0};
    buffer_clear(&l->value);
    if (host_trace_report(run->runner.now->driver.pool.workers[0].host, &l->value, &e) != 0) {
        return luaL_error(L, "%s", e.message);
    }
    return launch_value_text(L);
}

static int launch_close(lua_State *L)
{
    end(launch_check(L, 1));
    return 0;
}

/* --- the module --- */

static void add_methods(lua_State *L)
{
    static const luaL_Reg methods[] = {
        {"run", launch_run},
        {"retry", launch_retry},
        {"sync", launch_sync},
        {"open", launch_open},
        {"step", launch_step},
        {"restart", launch_restart},
        {"reload", launch_reload},
        {"finish", launch_finish},
        {"state", launch_state},
        {"profile", launch_profile},
        {"close", launch_close},
        {"trace_report", launch_trace_report},
        {NULL, NULL},
    };
    luaL_register(L, NULL, methods);
}

static void add_functions(lua_State *L)
{
    static const luaL_Reg *const lists[] = {
        tools_functions,       backups_functions, job_search_functions,
        prompt_functions,      attach_functions,  profiling_functions,
        job_service_functions, health_functions,  kept_log_functions};
    for (size_t i = 0; i < sizeof lists / sizeof *lists; i++) {
        luaL_register(L, NULL, lists[i]);
    }
}

void command_preload(lua_State *L, const struct embedded_module *modules)
{
    static const struct launch_additions additions = {add_methods, add_functions};
    launch_preload(L, modules, &additions);
}
