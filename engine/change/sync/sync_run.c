#include "change/sync/sync_run.h"

#include <inttypes.h>

#include "base/failpoint.h"
#include "base/lock.h"
#include "base/log.h"
#include "change/sync/current_rows.h"
#include "change/sync/sync_forms.h"
#include "job/epoch/edit_batch.h"
#include "pipeline/data/pack.h"
#include "pipeline/output/sync/sync_send.h"
#include "runtime/run/background.h"

#define LOOK_MS     20
#define PROGRESS_US 1000000
#define NO_OUTPUT   UINT32_MAX

/* An output that the client has asked for. It goes by its target, since a reload may come. */
struct asked {
    char *label;
    char *target;
    const char *skipped;
    char *failed;
    uint64_t batch; /* 0: not committed */
};

struct sync_run {
    struct runner_sync base;
    struct runner *runner;
    const struct script_run *reviewed;
    uint64_t reviewed_hash;

    struct current_rows rows;
    bool is_read;     /* `rows` waits for its commit */
    unsigned reasons; /* that the sync of `rows` answers */

    bool has_client;
    struct sync_client client;
    char *wanted;
    struct asked asked[LIMIT_OUTPUTS_MAX];
    uint32_t asked_count; /* 0: they are not chosen yet */
    uint32_t next;        /* of `asked` */
    uv_timer_t timer;
    int64_t says_us;
};

static struct remote *remote_at(const struct job *job, uint32_t output)
{
    return remote_of(job->outputs[output]);
}

static uint32_t find_target(const struct job *job, const char *target)
{
    for (uint32_t i = 0; i < job->output_count; i++) {
        if (remote_at(job, i) != NULL && strcmp(job->graph->outputs[i].target, target) == 0) {
            return i;
        }
    }
    return NO_OUTPUT;
}

/* --- the client --- */

static void forget_client(struct sync_run *s)
{
    for (uint32_t i = 0; i < s->asked_count; i++) {
        memory_free(s->asked[i].label);
        memory_free(s->asked[i].target);
        memory_free(s->asked[i].failed);
    }
    memory_free(s->wanted);
    s->wanted = NULL;
    s->asked_count = s->next = 0;
    s->has_client = false;
}

static void pack_asked(const struct sync_run *s, const struct asked *a, struct buffer *into)
{
    size_t begin = into->size;
    pack_text(into, "label", a->label);
    pack_text(into, "target", a->target);
    if (a->batch != 0) {
        OWNED char *report = sync_report_path(a->target, s->client.wish.is_check);
        pack_number(into, "batch", (double)a->batch);
        pack_text(into, "report", report);
    } else if (a->skipped != NULL) {
        pack_text(into, "skipped", a->skipped);
    } else {
        pack_text(into, "failed", a->failed != NULL ? a->failed : "the job has stopped");
    }
    pack_map_from(into, begin);
}

static void answer(struct sync_run *s, const struct error *e)
{
    OWNED_BUFFER list = {.max = LIMIT_CONTROL_ANSWER_BYTES};
    pack_array(&list, s->asked_count);
    for (uint32_t i = 0; i < s->asked_count; i++) {
        pack_asked(s, &s->asked[i], &list);
    }
    s->client.ended(s->client.context, &list, e);
    forget_client(s);
}

/* The caller holds the lock. @return the target's lane, if it has rows up to that batch */
static const struct lane *find_busy_lane(const struct publisher *p, const char *target,
                                         uint64_t batch)
{
    for (uint32_t i = 0; i < p->lane_count; i++) {
        const struct lane *l = p->lanes[i];
        if (l->remote != NULL && strcmp(l->remote->base.graph->target, target) == 0 &&
            l->batches > 0 && l->first_epoch <= batch) {
            return l;
        }
    }
    return NULL;
}

/* Checks run on a schedule, so they must not pile up while a target is down. */
static bool gives_up(const struct sync_run *s, struct publisher *p, struct asked *a, uint64_t batch)
{
    LOCKED(&p->lock);
    const struct lane *l = s->client.wish.is_check ? find_busy_lane(p, a->target, batch) : NULL;
    if (l == NULL || l->reason[0] == '\0') {
        return false;
    }
    a->failed = memory_text(l->reason);
    a->batch = 0;
    return true;
}

/* @return NULL: the output's lane is past the sync. @owns the caller */
static char *describe_wait(struct publisher *p, const struct asked *a)
{
    LOCKED(&p->lock);
    const struct lane *l = find_busy_lane(p, a->target, a->batch);
    if (l == NULL || l->reason[0] != '\0') {
        return l == NULL ? NULL : text_format("waiting for %s: %s", a->target, l->reason);
    }
    uint64_t rows = l->remote->sync.compared_rows;
    return rows == 0 ? text_format("%s: sending rows", a->target)
                     : text_format("%s: %" PRIu64 " rows and keys compared", a->target, rows);
}

/* The control socket closes before this timer does, so a job that has ended answers nobody. */
static void on_timer(uv_timer_t *timer)
{
    struct sync_run *s = timer->data;
    if (!s->has_client || s->runner->ending.end != RUNNER_RUNS) {
        uv_timer_stop(timer);
        return;
    }
    struct job *job = &s->runner->now->job;
    bool is_committed = s->asked_count > 0 && s->next == s->asked_count;
    OWNED char *wait = s->base.is_busy ? memory_text("reading the job's rows") : NULL;
    for (uint32_t i = 0; i < s->next && wait == NULL && job->publisher_open; i++) {
        struct asked *a = &s->asked[i];
        bool is_over = a->batch == 0 || gives_up(s, &job->publisher, a, a->batch);
        wait = is_over ? NULL : describe_wait(&job->publisher, a);
    }
    bool has_left = s->client.has_left != NULL && s->client.has_left(s->client.context);
    bool is_done = is_committed && wait == NULL && job->publisher_open && !s->base.is_alone;
    if (is_done || (has_left && !s->base.is_busy)) {
        answer(s, NULL);
    } else if (wait != NULL && clock_elapsed_us() >= s->says_us) {
        s->says_us = clock_elapsed_us() + PROGRESS_US;
        s->client.progress(s->client.context, wait);
    }
}

static void watch_client(struct sync_run *s, struct runner *r)
{
    if (s->timer.data == NULL) {
        uv_timer_init(&r->loop.uv, &s->timer);
        s->timer.data = s;
    }
    s->runner = r;
    s->says_us = clock_elapsed_us() + PROGRESS_US;
    uv_timer_start(&s->timer, on_timer, LOOK_MS, LOOK_MS);
}

static void take_client(struct sync_run *s, const struct sync_client *client)
{
    s->has_client = s->base.is_wanted = true;
    s->client = *client;
    s->wanted =
        memory_copy(client->output.size > 0 ? client->output.data : "", client->output.size);
}

/* A target is "KIND:NAME". */
static bool is_called(const struct graph *g, const struct graph_output *o, const char *wanted)
{
    const char *colon = strchr(o->target, ':');
    const char *place = colon != NULL ? colon + 1 : o->target;
    OWNED char *both = text_format("%s %s", o->kind, place);
    const char *const names[] = {
        g->operators[o->operator_id].name, o->kind, o->label, o->target, place, both};
    bool is = false;
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        is = is || (names[i] != NULL && strcmp(names[i], wanted) == 0);
    }
    return is;
}

static int choose_outputs(struct sync_run *s, const struct job *job, struct error *e)
{
    const struct graph *g = job->graph;
    OWNED_BUFFER names = {.max = OVERRIDE_NAMES_BYTES_MAX};
    for (uint32_t i = 0; i < job->output_count && g->outputs[i].operator_id != 0; i++) {
        const struct graph_output *o = &g->outputs[i];
        override_add_name(&names, *o->target != '\0' ? o->target : o->kind);
        if (*s->wanted == '\0' || is_called(g, o, s->wanted)) {
            s->asked[s->asked_count++] =
                (struct asked){memory_text(o->label), memory_text(o->target),
                               current_rows_obstacle(job, i), NULL, 0};
        }
    }
    return s->asked_count > 0 ? 0
                              : error_set(e, MILL_EINVAL, "the job has no output %s; it has: %.*s",
                                          s->wanted, (int)names.size, names.data);
}

/* @return the next output that the client has asked for, or NO_OUTPUT */
static uint32_t next_asked(struct sync_run *s, struct job *job)
{
    struct error e;
    if (s->has_client && s->asked_count == 0 && choose_outputs(s, job, &e) != 0) {
        answer(s, &e);
    }
    for (; s->next < s->asked_count; s->next++) {
        struct asked *a = &s->asked[s->next];
        uint32_t output = a->skipped == NULL ? find_target(job, a->target) : NO_OUTPUT;
        if (output == NO_OUTPUT || current_rows_obstacle(job, output) != NULL) {
            a->failed = memory_text("the job was reloaded meanwhile");
        } else if (!job->publisher_open || !gives_up(s, &job->publisher, a, UINT64_MAX)) {
            return output;
        }
    }
    return NO_OUTPUT;
}

/* --- one output --- */

/* From now on the output's reasons are a trouble. */
static void tell(struct remote *r)
{
    r->sync.is_told = true;
    r->sync.told_reasons = r->sync.reasons & SYNC_DUE;
    OWNED char *trouble = sync_notes_trouble(&r->sync);
    if (trouble != NULL) {
        log_warn("%s: %s", r->base.graph->label, trouble);
    }
}

static void read_rows(void *context)
{
    current_rows_prepare(&((struct sync_run *)context)->rows);
}

static void on_read(void *context)
{
    struct sync_run *s = context;
    s->runner->data.view_count--;
    s->is_read = s->base.is_wanted = true;
    if (s->runner->ending.end == RUNNER_RUNS && s->runner->ending.next == RUNNER_RUNS) {
        runner_go_on(s->runner);
    }
}

static void begin_reading(struct sync_run *s, uint32_t output, const struct sync_wish *wish)
{
    struct runner *r = s->runner;
    const struct driver *d = &r->now->driver;
    s->reasons = remote_at(d->job, output)->sync.reasons;
    s->rows = (struct current_rows){
        .trials = &r->trials,
        .job = d->job,
        .data = r->data,
        .output = output,
        .epoch = edit_batch_next(d),
        .request = sync_plan_request(d, output, s->reasons, wish),
        .manifest.max = MANIFEST_BYTES_MAX,
    };
    r->data.view_count++;
    s->base.is_busy = true;
    background_run(&r->loop.uv, read_rows, on_read, s);
}

/* The reasons go only after the commit. A crash in between repeats the sync. */
static int commit_rows(struct sync_run *s, struct remote *remote, struct error *e)
{
    struct current_rows *c = &s->rows;
    bool forgets = c->request.has_forgotten && !c->request.is_check;
    int rc = forgets ? sync_notes_add(&remote->sync, SYNC_FORGOT, e) : 0;
    rc = rc == 0 ? edit_batch_commit_rows(&s->runner->now->driver, &remote->base,
                                          buffer_slice(&c->manifest), e)
                 : rc;
    if (rc != 0 || c->request.is_check) {
        return rc;
    }
    (void)FAILPOINT(sync_after_commit);
    if (sync_notes_remove(&remote->sync, s->reasons & ~(unsigned)SYNC_FORGOT, NULL) != 0) {
        tell(remote); /* or the sync would run again and again */
    }
    return 0;
}

/* @return 0; or why the job cannot go on */
static int end_reading(struct sync_run *s, struct error *e)
{
    struct runner *r = s->runner;
    struct current_rows *c = &s->rows;
    struct remote *remote = remote_at(c->job, c->output);
    s->is_read = s->base.is_busy = false;
    if (c->error.code == 0 && r->ending.stop_wanted) {
        error_set(&c->error, MILL_ESTOPPED, "the job is ending");
    }
    int rc = c->error.code != 0 ? c->error.code : commit_rows(s, remote, &c->error);
    buffer_deinit(&c->manifest);
    publishing_start(&r->publishing);
    if (c->request.is_asked) {
        struct asked *a = &s->asked[s->next++];
        a->batch = rc == 0 ? c->epoch.number : 0;
        a->failed = rc == 0 ? NULL : memory_text(c->error.message);
    } else if (rc != 0 && rc != MILL_ESTOPPED) {
        log_warn("%s: the job cannot sync %s: %s", remote->base.graph->label,
                 remote->base.graph->target, c->error.message);
        tell(remote);
    }
    *e = c->error;
    return driver_is_commit_unknown(&r->now->driver) ? rc : 0;
}

/* --- what comes next --- */

/* @return the next output whose sync runs by itself, or NO_OUTPUT */
static uint32_t next_due(const struct driver *d)
{
    struct job *job = d->job;
    job->changes.awaits_end = false;
    for (uint32_t i = 0; i < job->output_count; i++) {
        struct remote *r = remote_at(job, i);
        unsigned reasons = r == NULL ? 0 : r->sync.reasons & SYNC_DUE;
        if (reasons == 0 || (r->sync.is_told && reasons == r->sync.told_reasons)) {
            continue;
        }
        if (!sync_plan_is_automatic(r->base.graph, reasons) ||
            current_rows_obstacle(job, i) != NULL) {
            tell(r);
        } else if (sync_plan_is_ripe(d, i, reasons)) {
            return i;
        } else {
            OWNED char *line =
                text_format("%s: %s may differ from the job's rows until the job has caught up, "
                            "and has synced it",
                            r->base.graph->label, r->base.graph->target);
            log_info_once(line, line);
            job->changes.awaits_end = true;
        }
    }
    return NO_OUTPUT;
}

/* job_changes.has_graph alone tells nothing: it is also set for another spelling of the path. */
static bool is_edited(const struct job *job)
{
    const struct job_changes *c = &job->changes;
    bool is = c->is_new_text || (c->has_graph && c->has_values) || c->dropped_count > 0;
    for (uint32_t i = 0; c->has_graph && i < job->identities.count; i++) {
        is = is || job->identities.items[i].is_new;
    }
    return is;
}

/* The store must have the states of the script that runs. */
static bool lacks_first_batch(const struct job *job)
{
    return is_edited(job) || job->changes.is_decided || job->data->last.number == 0;
}

/* An edit is found after the script's first batch, which --once runs only if it has a reason. */
static void ask_for_first_batch(struct job *job)
{
    if (!is_edited(job) || job->data->last.number == 0) {
        return;
    }
    for (uint32_t i = 0; i < job->output_count; i++) {
        const struct remote *r = remote_at(job, i);
        if (r != NULL && r->sync.output != NULL && output_syncs_itself(r->base.graph)) {
            job->changes.is_decided = true;
        }
    }
}

/* A restored job hurries to its sync. If it has final rows, that batch takes no input, which might
 * make a stale row final. */
static void plan_first_batch_of_restore(struct job *job)
{
    for (uint32_t i = 0; i < job->output_count && job->data->last.number > 0; i++) {
        const struct remote *r = remote_at(job, i);
        unsigned reasons = r == NULL ? 0 : r->sync.reasons & SYNC_DUE;
        if ((reasons & SYNC_RESTORED) != 0 && sync_plan_is_automatic(r->base.graph, reasons)) {
            job->changes.awaits_end = true;
            job->changes.takes_no_input =
                job->changes.takes_no_input || output_has_finals(r->base.graph);
        }
    }
}

static bool can_sync(const struct runner *r)
{
    return job_publishes(&r->now->job) && !r->data.in_memory && r->cluster == NULL;
}

static bool is_free(const struct runner *r)
{
    const struct driver *d = &r->now->driver;
    return !runner_is_ending(r) && !ending_has_fault(&r->ending) && r->retry == NULL &&
           !handover_is_on_probation(&r->handover) && !runner_is_held(r) &&
           !publishing_is_connecting(&r->publishing) && d->status == DRIVER_IDLE &&
           r->data.store != NULL && !driver_is_commit_unknown(d);
}

static void review_script(struct sync_run *s)
{
    const struct script_run *now = s->runner->now;
    uint64_t hash = now->job.script_hash + now->driver.stages.values_hash;
    struct error e;
    if (s->reviewed == now && s->reviewed_hash == hash) {
        return;
    }
    if (sync_forms_review(&now->job, &e) != 0) {
        log_warn_once("forms", "the job cannot note which outputs need a sync: %s", e.message);
        return;
    }
    s->reviewed = now;
    s->reviewed_hash = hash;
}

static void count_dropped(struct job *job)
{
    for (uint32_t i = 0; i < job->output_count; i++) {
        struct remote *r = remote_at(job, i);
        struct output_backlog backlog;
        if (r != NULL && r->sync.output != NULL) {
            publisher_backlog(&job->publisher, i, &backlog);
            (void)sync_notes_count_dropped(&r->sync, backlog.dropped_rows, NULL);
        }
    }
}

/* A job that runs only for a sync, or stands still, would never get that batch. */
static int await_first_batch(struct sync_run *s)
{
    const struct runner *r = s->runner;
    struct error e;
    bool never_comes = s->base.is_alone || r->is_paused || r->advance != NULL;
    if (s->has_client && s->next == 0 && never_comes) {
        error_set(&e, MILL_EREFUSED,
                  "the job has run no batch with this script and this version of tidemill; let it "
                  "run one first");
        answer(s, &e);
        s->base.is_wanted = false;
    }
    return s->base.is_alone ? SYNC_END_JOB : SYNC_GO_ON;
}

static void note_changes(const struct runner *r)
{
    const struct job *job = &r->now->job;
    struct error e;
    if (can_sync(r) && job->data->last.number > 0 && lacks_first_batch(job) &&
        sync_forms_note_changes(job, &e) != 0) {
        log_warn_once("forms", "the job cannot note which outputs need a sync: %s", e.message);
    }
}

static int step(struct runner_sync *base, struct runner *r, struct error *e)
{
    struct sync_run *s = (struct sync_run *)base;
    const struct driver *d = &r->now->driver;
    if (base->is_alone && s->runner == NULL) {
        watch_client(s, r);
    }
    s->runner = r;
    if (base->is_busy && !s->is_read) {
        return SYNC_WAIT;
    }
    if (base->is_busy && end_reading(s, e) != 0) {
        return e->code;
    }
    note_changes(r);
    base->is_wanted = s->has_client && (s->asked_count == 0 || s->next < s->asked_count);
    if (!can_sync(r) || !is_free(r)) {
        bool must_end = r->ending.stop_wanted || ending_has_fault(&r->ending);
        return !base->is_alone ? SYNC_GO_ON : must_end ? SYNC_END_JOB : SYNC_WAIT;
    }
    if (lacks_first_batch(d->job)) {
        ask_for_first_batch(d->job);
        plan_first_batch_of_restore(d->job);
        base->is_wanted = base->is_wanted || d->job->changes.takes_no_input;
        return await_first_batch(s);
    }
    review_script(s);
    count_dropped(d->job);
    uint32_t asked = next_asked(s, d->job);
    uint32_t output = asked != NO_OUTPUT || base->is_alone ? asked : next_due(d);
    base->is_wanted = output != NO_OUTPUT;
    if (output == NO_OUTPUT || d->ahead.state != AHEAD_NONE) {
        return base->is_alone ? SYNC_END_JOB : SYNC_GO_ON;
    }
    begin_reading(s, output, asked != NO_OUTPUT ? &s->client.wish : NULL);
    return SYNC_WAIT;
}

/* --- opening and closing --- */

struct runner_sync *sync_run_create(const struct sync_client *alone)
{
    struct sync_run *s = memory_zero(1, sizeof *s);
    s->base = (struct runner_sync){.is_alone = alone != NULL, .step = step};
    if (alone != NULL) {
        take_client(s, alone);
    }
    return &s->base;
}

void sync_run_conclude(struct runner_sync *sync)
{
    struct sync_run *s = (struct sync_run *)sync;
    struct error e;
    if (s->has_client && s->runner != NULL && s->runner->ending.stop_wanted) {
        error_set(&e, MILL_EFAILED, "stopped; what the sync has begun, the next start completes");
        answer(s, &e);
    } else if (s->has_client) {
        answer(s, NULL);
    }
}

void sync_run_destroy(struct runner_sync *sync)
{
    struct sync_run *s = (struct sync_run *)sync;
    if (s != NULL) {
        forget_client(s);
        buffer_deinit(&s->rows.manifest);
        memory_free(s);
    }
}

static void say(void *call, const char *text)
{
    control_progress(call, text);
}

static bool has_left(void *call)
{
    return control_call_has_left(call);
}

static void end_call(void *call, const struct buffer *list, const struct error *e)
{
    control_answer(call, list, e);
}

static const char *find_refusal(const struct runner *r)
{
    const struct sync_run *s = (const struct sync_run *)r->options.sync;
    if (r->cluster != NULL) {
        return current_rows_obstacle(&r->now->job, 0);
    }
    if (s == NULL || runner_is_ending(r)) {
        return "the job is ending; try again when it has stopped";
    }
    return s->has_client ? "another sync of this job is under way" : NULL;
}

void sync_run_ask(void *runner, struct control_call *call, struct slice request)
{
    struct runner *r = runner;
    struct sync_run *s = (struct sync_run *)r->options.sync;
    struct error e;
    const char *refusal = find_refusal(r);
    if (refusal != NULL) {
        error_set(&e, MILL_EREFUSED, "%s", refusal);
        control_answer(call, NULL, &e);
        return;
    }
    take_client(s, &(struct sync_client){
                       .wish = {pack_is_true(request, "check"), pack_is_true(request, "delete")},
                       .output = pack_find_text(request, "output", ""),
                       .context = call,
                       .progress = say,
                       .has_left = has_left,
                       .ended = end_call,
                   });
    watch_client(s, r);
    control_progress(call, ""); /* the running batch may take long */
    runner_go_on(r);
}
