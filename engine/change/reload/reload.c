#include "change/reload/reload.h"

#include <math.h>
#include <string.h>
#include <unistd.h>

#include <lua.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/kinds.h"
#include "base/memory.h"
#include "base/text.h"
#include "change/reload/candidate.h"
#include "change/reload/probes.h"
#include "change/reload/rebuild_child.h"
#include "change/reload/rebuild_plan.h"
#include "change/reload/review.h"
#include "change/reload/sample.h"
#include "change/reload/script_tests.h"
#include "change/reload/trial.h"
#include "cluster/script_check.h"
#include "job/epoch/times.h"
#include "job/start/changes.h"
#include "job/start/compare.h"
#include "job/start/key_forms.h"
#include "job/start/script_link.h"
#include "job/start/start.h"
#include "job/start/versions.h"
#include "job/start/working_folder.h"
#include "pipeline/data/pack.h"
#include "pipeline/receive/tls_server.h"
#include "pipeline/script/values.h"
#include "runtime/run/background.h"
#include "runtime/run/recent_file.h"
#include "runtime/run/service/service.h"

#define FIRST_COMMIT_POLL_US 10000
#define TEXT_BYTES_MAX       ((size_t)64 << 10)

struct reload {
    struct reload *next; /* the reload that waits for this reload's end */
    struct runner *runner;
    struct reload_watcher watcher;
    struct buffer request;
    struct reload_given given;   /* instead of a request */
    const struct fallback *back; /* the script to go back to; or NULL */
    struct fallback *fallback;   /* the script that this reload replaces; or NULL */
    struct candidate candidate;  /* has the script's launch; lives as long as the script runs */
    struct job_options options;
    struct driver_callbacks callbacks;
    struct script_run *run;    /* NULL: not made yet, or handed to the runner */
    struct job_queue *records; /* by source: what the script is tried on */
    const struct graph_source *running[LIMIT_SOURCES_MAX]; /* by source; NULL: a new source */
    struct probes *probes;                                 /* during the trial */
    uint64_t failed;                                       /* records that failed in the trial */
    bool keeps_recent; /* the next script can be tried on the same records */
    struct review review;
    struct buffer recent; /* the records of the sample */
    bool is_sampled;
    bool is_check;
    bool is_accepted; /* by the cluster: the previous script cannot go on */
    uint64_t round;   /* in which the cluster accepted the script */
    bool is_tested;   /* the script's own tests run first */
    struct receiver_wait wait;
    bool has_said_wait;
    int (*step)(struct reload *x); /* runs on a thread of the pool */
    struct error error;
};

/* --- the end --- */

static void destroy(void *owner)
{
    struct reload *x = owner;
    candidate_close(&x->candidate);
    fallback_destroy(x->fallback);
    buffer_deinit(&x->request);
    buffer_deinit(&x->recent);
    buffer_deinit(&x->review.plan);
    memory_free(x);
}

/* Destroy a reload whose script does not take over. */
static void drop(struct reload *x)
{
    if (x->run == NULL) {
        destroy(x);
    } else {
        script_run_destroy(x->run); /* destroys the reload, too */
    }
}

static void begin(struct reload *x);

/* Return whether a waiting reload is to change the script, and not only to compare it. */
static bool has_more(const struct reload *x)
{
    const struct reload *next = x->next;
    while (next != NULL && next->is_check) {
        next = next->next;
    }
    return next != NULL;
}

/*
 * Warn of bad TLS files. They do not refuse the script, since open listeners keep their old files.
 */
static void say_bad_tls_files(const struct reload *x)
{
    for (const struct tls_server *s = NULL; (s = tls_server_next(s)) != NULL;) {
        struct error e;
        if (tls_server_try_files(s, &e) != 0) {
            OWNED char *text = text_format("warning: %s; the listener keeps using the previous TLS "
                                           "files, but the next start will fail",
                                           e.message);
            x->watcher.says(x->watcher.context, text);
        }
    }
}

/* Report the reload's result, and begin the next waiting reload. */
static void finish(struct reload *x, const struct error *e)
{
    struct runner *r = x->runner;
    bool has_plan = e == NULL && x->review.plan.size > 0;
    bool has_taken_over = e == NULL && !x->is_check && !has_plan;
    if (has_taken_over) {
        r->notes.reload_refused_us = r->notes.withdrawn_us = 0;
        fallback_push(&r->fallbacks, x->fallback, r->now->driver.last.number);
        x->fallback = NULL;
        say_bad_tls_files(x);
    }
    if (ending_has_fault(&r->ending) && r->ending.end == RUNNER_RUNS) {
        loop_notify(&r->loop); /* the job's end may have waited for this reload */
    }
    if (!has_more(x)) { /* before an ExecReload ends */
        service_reloaded();
    }
    const struct reload_watcher *w = &x->watcher;
    uint64_t epoch = r->now->driver.last.number;
    if (has_plan && w->plans != NULL) {
        w->plans(w->context, buffer_slice(&x->review.plan));
    } else if (has_plan && !x->is_check) {
        rebuild_child_start(r, buffer_slice(&x->review.plan), w);
    } else if (x->is_accepted && x->given.script == NULL && !runner_is_ending(r)) {
        agreement_await(r->agreement,
                        (struct verdict){x->round, epoch, w->says, w->ended, w->context});
    } else {
        w->ended(w->context, has_taken_over ? epoch : 0, e);
    }
    r->reloads = x->next;
    x->next = NULL;
    if (r->reloads != NULL) {
        begin(r->reloads);
    }
}

/* As finish. The message of a refusal also says if the previous script keeps running.
 * @param why  NULL: the script was not refused */
static void conclude(struct reload *x, const struct error *why)
{
    if (why == NULL) {
        finish(x, NULL);
        return;
    }
    const struct ending *ending = &x->runner->ending;
    bool goes_on = !x->is_check && !x->is_accepted && !x->given.is_foreign &&
                   ending->end == RUNNER_RUNS && !ending->stop_wanted && !ending_has_fault(ending);
    bool has_lines = strchr(why->message, '\n') != NULL; /* such a message gets no full stop */
    if (!x->is_check && !x->is_accepted && x->back == NULL) {
        trouble_notes_add_refusal(&x->runner->notes, why);
    }
    struct error e;
    error_set(&e, why->code, "%s%s%s", why->message, goes_on && !has_lines ? "." : "",
              goes_on ? "\nThe previous script keeps running" : "");
    finish(x, &e);
}

static void end(struct reload *x, const struct error *e)
{
    conclude(x, e);
    drop(x);
}

static void on_handed_over(void *context, const struct error *e)
{
    struct reload *x = context;
    if (!x->keeps_recent) { /* both scripts have noted records of their sources */
        recent_records_clear(&x->runner->recent);
    }
    if (x->is_accepted) {
        agreement_swapped(x->runner->agreement, e);
    }
    conclude(x, e);
}

/* --- loading, on a thread of the pool --- */

static int load(struct reload *x)
{
    const struct job_options running = x->options;
    int rc = candidate_load(&x->candidate, &x->options, &x->error); /* -> launch, table */
    if (rc != 0) {
        return rc;
    }
    if (running.mode.input ==
        MODE_INPUT_GIVEN) { /* a case has given all its batches to the first script */
        if (running.graph->source_count != x->options.graph->source_count) {
            return error_set(&x->error, MILL_EINVAL, "a case's reload must keep the sources");
        }
        x->options.queues = running.queues;
    }
    x->options.overrides = x->given.overrides != NULL ? x->given.overrides : x->options.overrides;
    x->run = memory_zero(1, sizeof *x->run);
    x->run->closed = destroy;
    x->run->owner = x;
    return job_prepare(&x->run->job, &x->runner->data, &x->options, &x->error);
}

/* Put the findings of `tidemill lint` in the field `findings` of the table on the stack. */
static void lint(struct reload *x)
{
    struct script_state *lua = &x->candidate.lua;
    int top = lua_gettop(lua->L);
    if (script_push(lua, "tidemill.tools.successor", "add_findings", NULL) == 0) {
        lua_pushvalue(lua->L, top);
        (void)script_call(lua, 1, 0, NULL);
    }
    lua_settop(lua->L, top);
}

static int prepare(struct reload *x)
{
    if (!x->options.goes_back && !x->given.is_foreign) {
        lint(x);
    }
    int rc = x->is_tested ? script_tests_run(&x->runner->trials, x->options.source, &x->error) : 0;
    if (rc == 0 && x->options.share != NULL && !x->given.is_foreign) {
        rc = script_check_topics(&x->run->job, &x->error);
    }
    if (rc == 0 && !x->given.skips_trial) {
        struct trial_inspector judge = {0};
        rc = trial_run(&x->runner->trials, &x->options, x->records, &x->candidate.data, &judge,
                       &x->error);
        x->failed = judge.failed;
        rc = rc == 0 && !job_reads_given(&x->run->job) ? probes_run(x->probes, &x->error) : rc;
    }
    bool takes_over = rc == 0 && x->review.plan.size == 0;
    return takes_over ? script_run_prepare(x->run, &x->callbacks, &x->error) : rc;
}

static int sample(struct reload *x)
{
    sample_run(&x->runner->trials, &x->run->job, x->runner->now->job.options.source,
               buffer_slice(&x->recent), &x->review.decided);
    return 0;
}

static void on_work(void *context)
{
    struct reload *x = context;
    if (x->step(x) == 0) {
        error_clear(&x->error);
    }
}

static void run_in_background(struct reload *x, int (*step)(struct reload *x), background_fn done)
{
    x->step = step;
    background_run(&x->runner->loop.uv, on_work, done, x);
}

/* --- what a person reads --- */

static void say_changes(struct reload *x)
{
    OWNED_BUFFER lines = {.max = TEXT_BYTES_MAX};
    changes_describe(&x->run->job, x->runner->now->job.graph, &lines);
    probes_describe(&x->run->job, &x->runner->now->job, &lines);
    times_describe_resets(&x->runner->now->driver.commit.times, &x->run->job, &lines);
    char *line = lines.data;
    for (size_t i = 0; i < lines.size; i++) {
        if (lines.data[i] == '\n') {
            lines.data[i] = '\0';
            x->watcher.says(x->watcher.context, line);
            line = &lines.data[i + 1];
        }
    }
}

static void say_list(struct reload *x, const char *field)
{
    lua_State *L = x->candidate.lua.L;
    lua_getfield(L, -1, field);
    for (int i = 1; i <= (int)lua_objlen(L, -1); i++) {
        lua_rawgeti(L, -1, i);
        x->watcher.says(x->watcher.context, lua_tostring(L, -1));
        lua_pop(L, 1);
    }
    lua_pop(L, 1);
}

/* Report the files of the script and its modules that were read, even if loading failed. */
static void say_files(struct reload *x)
{
    lua_State *L = x->candidate.lua.L;
    int top = lua_gettop(L);
    int rc = script_push(&x->candidate.lua, "tidemill.tools.successor", "files", NULL);
    rc = rc == 0 ? script_call(&x->candidate.lua, 0, 1, NULL) : rc;
    for (int i = 1; rc == 0 && i <= (int)lua_objlen(L, -1); i++) {
        lua_rawgeti(L, -1, i);
        x->watcher.reads(x->watcher.context, lua_tostring(L, -1));
        lua_pop(L, 1);
    }
    lua_settop(L, top);
}

/* --- what a script is tried on --- */

/* Return the running job's index of a source of the new script; LIMIT_SOURCES_MAX: it is new. */
static uint32_t find_source(const struct reload *x, uint32_t index)
{
    const struct job *now = &x->runner->now->job;
    uint16_t number = identity_find(&x->run->job.identities, IDENTITY_SOURCE, index)->number;
    uint32_t at = 0;
    while (at < now->graph->source_count && now->sources[at]->store_id != number) {
        at++;
    }
    return at < now->graph->source_count ? at : LIMIT_SOURCES_MAX;
}

static void begin_trial(struct reload *x)
{
    uint32_t count = x->options.graph->source_count;
    candidate_take_records(&x->candidate, x->runner);
    x->records = memory_zero(count + 1, sizeof *x->records);
    for (uint32_t i = 0; i < count; i++) {
        uint32_t at = find_source(x, i);
        if (at < LIMIT_SOURCES_MAX) {
            x->records[i] = x->candidate.records[at];
            x->running[i] = &x->runner->now->job.graph->sources[at];
        }
    }
    x->probes = probes_create(&x->run->job, &x->runner->now->job);
}

static void say_untried(struct reload *x)
{
    const struct graph *g = x->options.graph;
    for (uint32_t i = 0; i < g->source_count; i++) {
        if (x->records[i].count == 0 && !kind_can(g->sources[i].kind, CAPABILITY_MAKES_OWN_INPUT)) {
            OWNED char *line = text_format("not tried on records of %s: the job has no recent ones",
                                           g->operators[g->sources[i].operator_id].label);
            x->watcher.says(x->watcher.context, line);
        }
    }
}

/*
 * Return whether both scripts have the same sources and formats, in the same order. Recent records
 * are kept by the index of their source, with the header of its format.
 */
static bool has_same_sources(const struct reload *x)
{
    const struct graph *now = x->runner->now->job.graph;
    bool is_same = now->source_count == x->options.graph->source_count;
    for (uint32_t i = 0; i < now->source_count && is_same; i++) {
        is_same = x->running[i] == &now->sources[i] &&
                  x->options.graph->sources[i].format == now->sources[i].format;
    }
    return is_same;
}

/*
 * End the trial. If the new script failed for some recent records, they will be dropped, so that
 * they do not count against the next script.
 */
static void end_trial(struct reload *x)
{
    if (x->runner->ending.end == RUNNER_RUNS && x->error.code == 0 && !x->given.skips_trial) {
        x->keeps_recent = x->failed == 0 && has_same_sources(x);
        say_untried(x);
    }
    candidate_give_records(&x->candidate, x->runner);
    memory_free(x->records);
    probes_destroy(x->probes);
}

/* --- comparing and handing over --- */

/* Drop all reloads without reporting a result, because the job ends. */
static void drop_all(struct runner *r)
{
    while (r->reloads != NULL) {
        struct reload *x = r->reloads;
        r->reloads = x->next;
        drop(x);
    }
}

/* End the reload if it has failed or the job ends. @return whether the reload goes on */
static bool goes_on(struct reload *x)
{
    if (x->runner->ending.end != RUNNER_RUNS) {
        drop_all(x->runner);
        return false;
    }
    if (x->error.code != 0) {
        end(x, &x->error);
        return false;
    }
    return true;
}

static void handover(struct reload *x)
{
    struct script_run *run = x->run;
    x->run = NULL;
    if (x->back == NULL && !x->given.is_foreign) {
        x->fallback = fallback_create(&x->runner->now->job, &run->job);
    }
    if (x->fallback != NULL) {
        x->fallback->round = x->round;
    }
    if (runner_handover(x->runner, run, on_handed_over, x, &x->error) != 0) {
        x->run = run;
        end(x, &x->error);
    }
}

static void on_decided(void *context, const struct error *e)
{
    struct reload *x = context;
    x->is_accepted = e == NULL;
    if (x->is_accepted) {
        x->round = x->run->job.options.basis.round;
        handover(x);
    } else {
        end(x, e);
    }
}

static void on_prepared(void *context)
{
    struct reload *x = context;
    struct agreement *a = x->runner->agreement;
    end_trial(x);
    if (x->runner->ending.end == RUNNER_RUNS) {
        say_list(x, "findings");
    }
    if (!goes_on(x)) {
        return;
    }
    if (x->review.plan.size > 0) {
        end(x, NULL);
        return;
    }
    if (a == NULL) {
        handover(x);
        return;
    }
    if (!x->given.skips_trial) {
        x->watcher.says(x->watcher.context, "waiting for all instances to agree");
    }
    agreement_offer(a, (struct offer){&x->run->job, x->given.is_foreign, on_decided, x});
}

static int wait_a_little(struct reload *x)
{
    (void)x;
    usleep(FIRST_COMMIT_POLL_US);
    return 0;
}

/* Refuse a script that renames the job: the data directory has the job's name. */
static int check_name(const struct reload *x, struct error *e)
{
    const char *now = x->runner->now->job.graph->name;
    const char *new = x->options.graph->name;
    return strcmp(now, new) == 0
               ? 0
               : error_set(e, MILL_EREFUSED,
                           "the script calls its job \"%s\", but \"%s\" is running: keep that "
                           "name, or stop the job and start the script as a separate job",
                           new, now);
}

static int check_cluster(struct reload *x)
{
    const struct share *share = x->options.share;
    const struct settings *new = &x->options.graph->cluster;
    if (share == NULL && new->count == 0) {
        return 0;
    }
    if (share == NULL || new->count == 0 ||
        strcmp(settings_text(new, "id"), settings_text(&share->settings, "id")) != 0) {
        return error_set(
            &x->error, MILL_EREFUSED,
            "a reload cannot add or remove the option cluster, or change its id; "
            "`tidemill cluster adopt` and `tidemill backup --end-cluster` move the state");
    }
    if (!settings_are_equal(new, &share->settings)) {
        x->watcher.says(x->watcher.context,
                        "the option cluster changes only when an instance starts with this script");
    }
    return 0;
}

/*
 * Return whether the trial must wait for this instance's shards. In a cluster, only the trial finds
 * a failing `migrate` before anything is committed.
 */
static bool lacks_states(const struct reload *x)
{
    const struct agreement *a = x->runner->agreement;
    return a != NULL && !x->is_check && !x->given.skips_trial && !agreement_was_assigned(a);
}

/* Call this while the running script has committed nothing. @return 0: it will commit soon */
static int check_first_batch(struct reload *x)
{
    struct runner *r = x->runner;
    bool is_taking_over = handover_is_on_probation(&r->handover);
    bool asks_in_vain = !is_taking_over && stages_wait_for_server(&r->now->driver.stages);
    if (asks_in_vain || publishing_cannot_connect(&r->publishing)) {
        return error_set(&x->error, MILL_EREFUSED,
                         "the running script has not started, because %s is down; stop the job, "
                         "and start it again",
                         asks_in_vain ? "a lookup's server" : "an output's target");
    }
    if (r->advance != NULL && !r->is_batch_due && !is_taking_over) {
        return error_set(&x->error, MILL_EREFUSED,
                         "the job's clock is manual, and the running script has not run a batch "
                         "yet; run `tidemill advance` first, and then reload or save again");
    }
    return 0;
}

/* @return as receivers_await_reload */
static int await_receivers(struct reload *x)
{
    struct runner *r = x->runner;
    if (x->is_check || x->is_sampled || x->given.skips_trial || ending_has_fault(&r->ending)) {
        return 0;
    }
    x->wait.before = r->now->job.graph;
    x->wait.now = x->options.graph;
    struct error why = {0};
    int rc = receivers_await_reload(&r->receivers, &x->wait, &why);
    if (rc == 1 && why.message[0] != '\0' && !x->has_said_wait) {
        x->has_said_wait = true;
        x->watcher.says(x->watcher.context, why.message);
    }
    return rc < 0 ? error_set(&x->error, rc, "%s", why.message) : rc;
}

/* A script that the job goes back to by itself, or that the cluster has chosen, keeps all. */
static int compare(struct reload *x)
{
    bool is_free = x->back == NULL && !x->given.is_foreign && x->given.withdraws == 0;
    int rc = 0;
    if (is_free && !x->is_sampled) {
        x->review.is_asked = pack_is_true(buffer_slice(&x->request), "rebuild");
        x->review.is_start = x->given.script != NULL;
        rc = review_begin(&x->review, &x->options, &x->runner->data, &x->error);
        x->run->job.options.review = x->options.review;
    }
    x->review.decided.round = x->options.basis.round;
    return rc == 0 ? compare_with_store(&x->run->job, &x->error) : rc;
}

static int judge(struct reload *x)
{
    int rc = check_cluster(x);
    bool is_voted_on = !x->options.goes_back && !x->given.skips_trial;
    rc = rc == 0 && is_voted_on ? key_forms_check(&x->run->job, &x->error) : rc;
    rc = rc == 0 ? review_judge(&x->review, &x->run->job, &x->error) : rc;
    if (rc == 0 && x->review.is_asked) {
        x->watcher.says(x->watcher.context, REVIEW_NOTHING_TO_REBUILD);
    }
    x->review.plan.max = LIMIT_CONTROL_ANSWER_BYTES - KIB;
    return rc == 1 ? rebuild_plan_make(&x->run->job, &x->review.plan, &x->error) : rc;
}

/*
 * Compare the script with the store. First wait until the running script has committed a batch, and
 * until the store is open: it is closed while the disk is full.
 */
static void on_comparable(void *context)
{
    struct reload *x = context;
    if (!goes_on(x)) {
        return;
    }
    const struct runner *r = x->runner;
    if (r->agreement != NULL) {
        x->options.basis = x->run->job.options.basis =
            agreement_basis(r->agreement, x->given.round);
    }
    bool needs_store = !x->given.skips_trial || x->options.basis.catalog == NULL;
    bool is_early = r->now->job.changes.has_graph && needs_store;
    if (is_early && check_first_batch(x) != 0) {
        end(x, &x->error);
        return;
    }
    if ((is_early && !agreement_is_waiting(r->agreement)) || r->data.store == NULL ||
        lacks_states(x)) {
        runner_hurry(x->runner);
        run_in_background(x, wait_a_little, on_comparable);
        return;
    }
    int rc = check_name(x, &x->error);
    rc = rc == 0 ? await_receivers(x) : rc;
    if (rc == 1) {
        run_in_background(x, wait_a_little, on_comparable);
        return;
    }
    if (rc != 0 || compare(x) != 0) {
        end(x, &x->error);
        return;
    }
    if (!x->is_sampled && x->options.review != NULL && sample_is_wanted(&x->run->job)) {
        x->is_sampled = true;
        x->recent.max = RECENT_FILE_BYTES_MAX;
        recent_file_collect(&r->now->job, &x->runner->recent, &x->recent);
        run_in_background(x, sample, on_comparable);
        return;
    }
    if (judge(x) != 0) {
        end(x, &x->error);
        return;
    }
    say_changes(x);
    recent_file_save(&r->now->job, &x->runner->recent); /* another script may begin them again */
    if (x->is_check) {
        end(x, NULL);
    } else {
        begin_trial(x);
        run_in_background(x, prepare, on_prepared);
    }
}

static void on_loaded(void *context)
{
    struct reload *x = context;
    if (x->watcher.reads != NULL) {
        say_files(x);
    }
    if (x->error.code == 0) {
        say_list(x, "warnings");
    }
    on_comparable(x);
}

/* --- beginning --- */

/*
 * Return the script whose path and --option apply. After a withdrawal, the instance that proposed
 * the withdrawn script gets its previous path and --option back.
 */
static const struct source_text *find_own(const struct reload *x)
{
    const struct fallback *f = x->given.withdraws == 0 ? NULL : x->runner->fallbacks;
    while (f != NULL && f->round != x->given.withdraws) {
        f = f->earlier;
    }
    return f != NULL ? &f->script : x->options.source;
}

/* Push the arguments for candidate_load: the request, and the script that it is about. */
static int push_arguments(struct reload *x, struct error *e)
{
    if (x->given.script != NULL) {
        candidate_push_given(&x->candidate, find_own(x), x->given.script, x->given.is_foreign);
        return 0;
    }
    lua_State *L = x->candidate.lua.L;
    struct slice request = {x->request.data, x->request.size};
    double stored = pack_find_number(request, "stored", (double)NAN);
    bool is_number = stored >= 0 && stored <= UINT32_MAX;
    OWNED_SOURCE_TEXT text = {0};
    if (values_push_msgpack(L, request, NULL) != 0) {
        return error_set(e, MILL_EINVAL, "the request is not a map");
    }
    if (isnan(stored) || x->back != NULL) {
        source_text_push(L, x->back != NULL ? &x->back->script : x->options.source);
        return 0;
    }
    const struct data_folder *data = &x->runner->data;
    if (data->store == NULL) {
        return error_set(e, MILL_ENOSPC, "the data directory is closed until the disk has room");
    }
    int rc = versions_get(data, is_number ? (uint32_t)stored : 0, &text, e);
    if (rc == 0) {
        x->options.goes_back = stored > 1;
        if (script_link_leads_to(x->options.source, text.path)) { /* labels have the path */
            memory_free(text.path);
            text.path = memory_text(x->options.source->path);
        }
        source_text_push(L, &text);
    }
    return rc;
}

/* Follow the working folder's link, so that a relative path is read in the current release. */
static int follow_folder(const struct reload *x, struct error *e)
{
    bool reads_file = x->back == NULL && x->given.script == NULL &&
                      !pack_has(buffer_slice(&x->request), "stored");
    if (!reads_file) {
        return 0;
    }
    int rc = working_folder_follow(x->options.graph, x->runner->data.path, e);
    return x->options.source->path[0] == '/' ? 0 : rc;
}

static void begin(struct reload *x)
{
    struct runner *r = x->runner;
    struct error e;
    if (r->ending.end != RUNNER_RUNS) {
        drop_all(r);
        return;
    }
    x->options = r->now->job.options;
    x->options.is_agreed = x->given.is_foreign;
    x->options.shuns_withdrawn = pack_is_true(buffer_slice(&x->request), "saved");
    x->options.goes_back = x->back != NULL || x->given.withdraws != 0;
    x->options.withdrawn_since = x->back != NULL ? x->back->since : 0;
    if (x->back != NULL && !ending_has_fault(&r->ending)) {
        error_set(&e, MILL_EREFUSED, "another script has taken over");
        end(x, &e);
    } else if (x->back == NULL && runner_is_held(r)) {
        error_set(&e, MILL_EREFUSED, "a repair is taking over; try again");
        end(x, &e);
    } else if (follow_folder(x, &e) != 0 || candidate_open(&x->candidate, &x->options, &e) != 0 ||
               push_arguments(x, &e) != 0) {
        end(x, &e);
    } else {
        run_in_background(x, load, on_loaded);
    }
}

static void enqueue(struct runner *r, struct reload *x, const struct reload_watcher *watcher)
{
    struct reload **last = &r->reloads;
    x->runner = r;
    x->watcher = *watcher;
    x->callbacks = runner_callbacks(r);
    while (*last != NULL) {
        last = &(*last)->next;
    }
    *last = x;
    if (!x->is_check) { /* a reload waits for one batch to end, and runs another */
        service_reloading(2 * r->now->job.graph->options.batch_ms);
    }
    if (r->reloads == x) {
        begin(x);
    }
}

static struct reload *create(struct slice request)
{
    struct reload *x = memory_zero(1, sizeof *x);
    x->is_check = pack_is_true(request, "check");
    x->is_tested = pack_is_true(request, "test");
    buffer_init(&x->request, LIMIT_CONTROL_REQUEST_BYTES);
    int rc = buffer_append(&x->request, request.data, request.size);
    check(rc == 0);
    return x;
}

void reload_begin(struct runner *r, struct slice request, const struct reload_watcher *watcher)
{
    enqueue(r, create(request), watcher);
}

void reload_begin_fallback(struct runner *r, const struct fallback *f,
                           const struct reload_watcher *watcher)
{
    struct reload *x = create(buffer_slice(&f->request));
    x->back = f;
    x->given.skips_trial = true;
    enqueue(r, x, watcher);
}

void reload_begin_given(struct runner *r, struct reload_given given,
                        const struct reload_watcher *watcher)
{
    struct reload *x = memory_zero(1, sizeof *x);
    x->given = given;
    enqueue(r, x, watcher);
}
